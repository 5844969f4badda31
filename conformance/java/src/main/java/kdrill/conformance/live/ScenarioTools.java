package kdrill.conformance.live;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.CRC32;
import kdrill.conformance.Json;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.FileRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Exit;

/**
 * Runs Kafka's tools in one warm JVM, so that a timeline's commands are on time, and reads logs.
 *
 * <p>A request is {@code {"tool", "arguments"}} or {@code {"segments"}}, one per line.
 */
public final class ScenarioTools {
    private static final AtomicInteger EXIT_CODE = new AtomicInteger();

    public static void main(String[] args) throws Exception {
        Exit.setExitProcedure((code, message) -> {
            // A tool may catch the exception and exit again.
            EXIT_CODE.compareAndSet(-1, code);
            throw new IllegalStateException("exit");
        });
        for (JsonNode request = Json.readNode(); !request.isEmpty(); request = Json.readNode()) {
            Json.writeLine(request.has("tool") ? run(request) : read(request.get("segments")));
        }
    }

    private static Object run(JsonNode request) throws ReflectiveOperationException {
        List<String> arguments = new ArrayList<>();
        request.get("arguments").forEach(argument -> arguments.add(argument.asText()));
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream terminal = new PrintStream(printed, true, StandardCharsets.UTF_8);
        System.setOut(terminal);
        System.setErr(terminal);
        EXIT_CODE.set(-1);
        try {
            Class.forName(request.get("tool").asText())
                .getMethod("main", String[].class)
                .invoke(null, (Object) arguments.toArray(new String[0]));
            EXIT_CODE.compareAndSet(-1, 0);
        } catch (InvocationTargetException thrown) {
            if (EXIT_CODE.get() < 0) {
                terminal.println(thrown.getCause());
            }
        }
        String output = printed.toString(StandardCharsets.UTF_8);
        return Json.object("exit", EXIT_CODE.get(), "output", output);
    }

    /** A replica's last leader epoch, end offset, markers and the checksum of each record. */
    private static Object read(JsonNode segments) throws IOException {
        List<String> markers = new ArrayList<>();
        List<String> records = new ArrayList<>();
        int epoch = -1;
        long end = 0;
        for (JsonNode segment : segments) {
            try (FileRecords file = FileRecords.open(new File(segment.asText()), false)) {
                for (RecordBatch batch : file.batches()) {
                    epoch = batch.partitionLeaderEpoch();
                    end = batch.nextOffset();
                    for (Record record : batch) {
                        if (batch.isControlBatch()) {
                            markers.add(ControlRecordType.parse(record.key()).name());
                        } else {
                            records.add(checksum(record.key()) + "/" + checksum(record.value()));
                        }
                    }
                }
            }
        }
        return Json.object("epoch", epoch, "end", end, "markers", markers, "records", records);
    }

    private static long checksum(ByteBuffer bytes) {
        CRC32 crc = new CRC32();
        if (bytes != null) {
            crc.update(bytes);
        }
        return crc.getValue();
    }
}

package apps;

import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Exports a table. Bug: it waits for a latch that only successful sends count down. */
public final class Export {
    private static final int ROWS = 1250;

    public static void main(String[] args) throws Exception {
        boolean isBuggy = Clients.isBuggy(args);
        var pending = new CountDownLatch(ROWS);
        var hasFailed = new AtomicBoolean();
        try (var producer = Clients.producer(Map.of())) {
            for (int row : Clients.paced(ROWS, 4)) {
                var record = new ProducerRecord<>("customers", "id-" + row, "row " + row);
                producer.send(record, (metadata, error) -> {
                    if (error != null) {
                        System.err.println("row " + row + ": " + error);
                        hasFailed.set(true);
                        if (isBuggy) {
                            return;
                        }
                    }
                    pending.countDown();
                });
            }
            pending.await();
        }
        System.exit(hasFailed.get() ? 1 : 0);
    }
}

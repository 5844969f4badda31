package kdrill.conformance.live;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.tools.attach.VirtualMachine;
import java.io.DataInputStream;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.management.MBeanServerConnection;
import javax.management.ObjectName;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;
import kdrill.conformance.Json;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Reads a local broker's JMX metrics and gives it producer ids to remember. The first line has the
 * broker's `pid` and `port`; each later line names a command in `do`.
 *
 * <ul>
 *   <li>`read`: returns `attribute` of `bean`.
 *   <li>`heap`: returns the used heap after a full collection.
 *   <li>`churn`: `count` producers, one after the other, each send a record to every one of
 *       `partitions`. Returns the milliseconds from construction to the first acknowledgement.
 *   <li>`fill`: writes `batches` batches for each of `count` producer ids, without producers.
 * </ul>
 */
public final class NetBrokerApp {
    /** The last version that names topics instead of using their ids. */
    private static final short PRODUCE_VERSION = 12;
    private static final byte[] VALUE = {'.'};

    private static long nextProducerId = 1_000_000;

    private NetBrokerApp() {
    }

    public static void main(String[] args) throws Exception {
        JsonNode plan = Json.readNode();
        int port = plan.get("port").asInt();
        String url = VirtualMachine.attach(plan.get("pid").asText()).startLocalManagementAgent();
        MBeanServerConnection jmx =
            JMXConnectorFactory.connect(new JMXServiceURL(url)).getMBeanServerConnection();
        for (JsonNode command; (command = Json.readNode()).has("do"); ) {
            Json.writeLine(switch (command.get("do").asText()) {
                case "read" -> jmx.getAttribute(
                    new ObjectName(command.get("bean").asText()),
                    command.get("attribute").asText());
                case "heap" -> heap(jmx);
                case "churn" -> churn(port, command);
                case "fill" -> fill(port, command);
                default -> throw new IllegalArgumentException(command.toString());
            });
        }
    }

    private static long heap(MBeanServerConnection jmx) throws Exception {
        MemoryMXBean memory = ManagementFactory.getPlatformMXBean(jmx, MemoryMXBean.class);
        long least = Long.MAX_VALUE;
        // The serial collector compacts completely only in every fourth full collection.
        for (int i = 0; i < 4; i++) {
            memory.gc();
            least = Math.min(least, memory.getHeapMemoryUsage().getUsed());
        }
        return least;
    }

    private static List<Double> churn(int port, JsonNode command) throws Exception {
        String topic = command.get("topic").asText();
        List<Double> millis = new ArrayList<>();
        for (int i = 0; i < command.get("count").asInt(); i++) {
            long started = System.nanoTime();
            try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(
                    Map.<String, Object>of("bootstrap.servers", "127.0.0.1:" + port),
                    new ByteArraySerializer(), new ByteArraySerializer())) {
                producer.send(new ProducerRecord<>(topic, 0, null, VALUE)).get();
                millis.add((System.nanoTime() - started) / 1e6);
                for (int partition = 1; partition < command.get("partitions").asInt(); partition++) {
                    producer.send(new ProducerRecord<>(topic, partition, null, VALUE)).get();
                }
            }
        }
        return millis;
    }

    private static int fill(int port, JsonNode command) throws Exception {
        int count = command.get("count").asInt();
        try (Socket socket = new Socket("127.0.0.1", port)) {
            socket.setTcpNoDelay(true);
            DataInputStream in = new DataInputStream(socket.getInputStream());
            for (int i = 0; i < count; i++, nextProducerId++) {
                for (int sequence = 0; sequence < command.get("batches").asInt(); sequence++) {
                    socket.getOutputStream().write(request(command.get("topic").asText(), sequence));
                    in.skipNBytes(in.readInt());
                }
            }
        }
        return count;
    }

    private static byte[] request(String topic, int sequence) {
        MemoryRecords records = MemoryRecords.withIdempotentRecords(
            Compression.NONE, nextProducerId, (short) 0, sequence,
            new SimpleRecord(System.currentTimeMillis(), VALUE));
        ProduceRequestData data = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(30_000);
        data.topicData().add(new ProduceRequestData.TopicProduceData().setName(topic).setPartitionData(
            List.of(new ProduceRequestData.PartitionProduceData().setRecords(records))));
        ByteBuffer body = new ProduceRequest(data, PRODUCE_VERSION)
            .serializeWithHeader(new RequestHeader(ApiKeys.PRODUCE, PRODUCE_VERSION, "fill", 0));
        return ByteBuffer.allocate(4 + body.remaining()).putInt(body.remaining()).put(body).array();
    }
}

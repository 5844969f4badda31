package kdrill.conformance.live;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import kdrill.conformance.Json;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * The producer and the consumer of an operator sequence.
 *
 * <p>Each line of input is {@code {"do"}} with {@code begin}, {@code write}, {@code count} or
 * {@code end}. Each answer has the values acknowledged so far, and what the consumer has read.
 */
public final class SequenceClients extends Thread {
    private final String topic;
    private final KafkaProducer<String, String> producer;
    private final KafkaConsumer<String, String> consumer;
    private final ConcurrentLinkedQueue<List<Object>> acknowledged = new ConcurrentLinkedQueue<>();
    private final Set<String> distinct = ConcurrentHashMap.newKeySet();
    private final AtomicInteger read = new AtomicInteger();
    private volatile boolean closing;
    private volatile int assigned;
    private volatile String failure;
    private int sent;

    private SequenceClients(JsonNode call) {
        topic = call.get("topic").asText();
        Map<String, Object> config = Json.configs(call.get("producer"));
        producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        config = Json.configs(call.get("consumer"));
        consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        start();
    }

    public static void main(String[] args) throws Exception {
        SequenceClients clients = null;
        for (JsonNode call = Json.readNode(); !call.isEmpty(); call = Json.readNode()) {
            switch (call.get("do").asText()) {
                case "begin" -> clients = new SequenceClients(call);
                case "write" -> clients.write(call.get("partitions").asInt(), call.get("records").asInt());
                case "end" -> clients.end();
                default -> { }
            }
            Json.writeLine(clients.state());
        }
        Runtime.getRuntime().halt(0);
    }

    @Override
    public void run() {
        try {
            consumer.subscribe(List.of(topic));
            while (!closing) {
                for (var record : consumer.poll(Duration.ofMillis(100))) {
                    distinct.add(record.value());
                    read.incrementAndGet();
                }
                assigned = consumer.assignment().size();
            }
        } catch (RuntimeException thrown) {
            failure = thrown.getClass().getSimpleName();
        }
        consumer.close(CloseOptions.timeout(Duration.ofMillis(300)));
    }

    private void write(int partitions, int records) {
        for (int number = 0; number < partitions * records; number++) {
            int partition = number % partitions;
            String value = String.format("record-%05d", sent++);
            producer.send(new ProducerRecord<>(topic, partition, null, value), (metadata, error) -> {
                if (error == null) {
                    acknowledged.add(List.of(partition, value));
                }
            });
        }
        producer.flush();
    }

    private void end() throws InterruptedException {
        closing = true;
        producer.close(Duration.ZERO);
        join();
    }

    private Object state() {
        int total = read.get();
        return Json.object(
            "acknowledged", new ArrayList<>(acknowledged),
            "assigned", assigned,
            "failure", failure,
            "read", total,
            "read twice", Math.max(0, total - distinct.size()));
    }
}

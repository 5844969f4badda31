package kdrill.conformance.live;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import kdrill.conformance.Json;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * A client driven by JSON commands. The first line has `client`, `topic`, `config` and `root`;
 * each later line names a command in `do`. Every line gets a reply.
 *
 * <ul>
 *   <li>`send`: sends `value` without waiting.
 *   <li>`flush`: waits, then returns the outcome of every `send`.
 *   <li>`metrics`: returns the group `producer-metrics`.
 *   <li>`load`: sends for `seconds`, at `rate` or as fast as possible. With `records` it stops
 *       after that many and flushes. Values are the lines of the file `values`, or have
 *       `value_bytes`. Each callback sleeps `callback_ms`. Replies once at the start, and at the
 *       end with samples of (seconds, sent, acknowledged) and of (seconds, requests in flight).
 *       A consumer reads instead.
 * </ul>
 */
public final class NetApp {
    private static final long SAMPLE_NANOS = 20_000_000;

    private final JsonNode plan;
    private final String topic;
    private final Map<String, Object> config;
    private final KafkaProducer<byte[], byte[]> producer;
    private final List<Object> outcomes = new CopyOnWriteArrayList<>();

    private NetApp(JsonNode plan) {
        this.plan = plan;
        topic = plan.get("topic").asText();
        config = Json.configs(plan.get("config"));
        producer = plan.get("client").asText().equals("java-consumer")
            ? null
            : new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
    }

    public static void main(String[] args) throws Exception {
        NetApp app = new NetApp(Json.readNode());
        Json.writeLine(Map.of());
        for (JsonNode command; (command = Json.readNode()).has("do"); ) {
            Json.writeLine(switch (command.get("do").asText()) {
                case "send" -> app.send(command.get("value").asText());
                case "flush" -> app.flush();
                case "metrics" -> app.metrics();
                case "load" -> app.producer == null ? app.consume(command) : app.load(command);
                default -> throw new IllegalArgumentException(command.toString());
            });
        }
    }

    private Object send(String value) {
        long started = System.nanoTime();
        producer.send(new ProducerRecord<>(topic, value.getBytes()), (metadata, error) ->
            outcomes.add(Json.object(
                "value", value,
                "latency_ms", Math.round(since(started) * 1000),
                error == null ? "offset" : "error",
                error == null ? metadata.offset() : error.getClass().getSimpleName())));
        return Map.of();
    }

    private Object flush() {
        producer.flush();
        return Map.of("outcomes", outcomes);
    }

    private Object metrics() {
        Map<String, Object> metrics = new TreeMap<>();
        producer.metrics().forEach((name, metric) -> {
            if (name.group().equals("producer-metrics")) {
                metrics.put(name.name(), metric.metricValue());
            }
        });
        return Map.of("metrics", metrics);
    }

    private Object load(JsonNode command) throws Exception {
        List<byte[]> values = List.of(".".repeat(command.path("value_bytes").asInt()).getBytes());
        if (command.has("values")) {
            Path file = Path.of(plan.get("root").asText(), command.get("values").asText());
            values = Files.readAllLines(file).stream().map(String::getBytes).toList();
        }
        long callbackNanos = command.path("callback_ms").asLong() * 1_000_000;
        long records = command.path("records").asLong(-1);
        double rate = command.path("rate").asDouble();
        long nanos = command.get("seconds").asLong() * 1_000_000_000;
        AtomicLong sent = new AtomicLong();
        AtomicLong acked = new AtomicLong();
        AtomicLong failed = new AtomicLong();
        Callback callback = (metadata, error) -> {
            if (callbackNanos > 0) {
                sleepUntil(System.nanoTime() + callbackNanos);
            }
            (error == null ? acked : failed).incrementAndGet();
        };
        producer.partitionsFor(topic);
        Json.writeLine(Map.of());

        long started = System.nanoTime();
        List<Object> samples = new CopyOnWriteArrayList<>();
        List<Object> inFlight = new CopyOnWriteArrayList<>();
        Metric requests = producer.metrics().values().stream()
            .filter(metric -> metric.metricName().name().equals("requests-in-flight"))
            .findFirst()
            .orElseThrow();
        Runnable sample = () -> {
            samples.add(List.of(since(started), sent.get(), acked.get()));
            inFlight.add(List.of(since(started), requests.metricValue()));
        };
        Thread sampler = new Thread(() -> {
            while (!Thread.interrupted()) {
                sample.run();
                LockSupport.parkNanos(SAMPLE_NANOS);
            }
        }, "sampler");
        sampler.start();
        for (long n = 0; n != records && System.nanoTime() - started < nanos; n++) {
            if (rate > 0) {
                sleepUntil(started + (long) (n / rate * 1e9));
            }
            byte[] value = values.get((int) (n % values.size()));
            producer.send(new ProducerRecord<>(topic, value), callback);
            sent.lazySet(n + 1);
        }
        if (records > 0) {
            producer.flush();
        }
        sampler.interrupt();
        sampler.join();
        sample.run();
        return Map.of("samples", samples, "in_flight", inFlight, "failed", failed.get());
    }

    /** Stays connected afterwards, so that the socket can still be inspected. */
    private Object consume(JsonNode command) throws Exception {
        KafkaConsumer<byte[], byte[]> consumer =
            new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        TopicPartition partition = new TopicPartition(topic, 0);
        consumer.assign(List.of(partition));
        consumer.seek(partition, 0);
        consumer.partitionsFor(topic);
        Json.writeLine(Map.of());
        List<Object> samples = new ArrayList<>();
        long started = System.nanoTime();
        for (long read = 0; since(started) < command.get("seconds").asDouble(); ) {
            read += consumer.poll(Duration.ofNanos(SAMPLE_NANOS)).count();
            samples.add(List.of(since(started), 0, read));
        }
        return Map.of("samples", samples, "failed", 0);
    }

    private static void sleepUntil(long nanos) {
        for (long left; (left = nanos - System.nanoTime()) > 0; ) {
            LockSupport.parkNanos(left);
        }
    }

    private static double since(long nanos) {
        return (System.nanoTime() - nanos) / 1e9;
    }
}

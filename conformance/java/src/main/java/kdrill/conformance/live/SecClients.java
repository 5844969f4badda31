package kdrill.conformance.live;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import kdrill.conformance.Json;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Independent clients side by side, each on its own thread; see `harness/sec_clients.py`.
 *
 * <p>Reads the plan, warms up, answers, waits for one more line, runs, and prints every client's events.
 */
public final class SecClients {
    private static long origin;

    private final JsonNode plan;
    private final List<Object> events = Collections.synchronizedList(new ArrayList<>());
    private final Map<String, Object> extra = new TreeMap<>();
    private volatile boolean closing;

    private SecClients(JsonNode plan) {
        this.plan = plan;
    }

    public static void main(String[] args) throws Exception {
        JsonNode request = Json.readNode();
        for (JsonNode config : request.get("warm_up")) {
            try (var producer = producer(config)) {
                producer.send(new ProducerRecord<>("warm-up", new byte[100])).get();
            }
        }
        Json.writeLine("ready");
        Json.readLine();
        origin = System.nanoTime();
        Map<String, Object> results = new TreeMap<>();
        List<Thread> threads = new ArrayList<>();
        for (JsonNode plan : request.get("clients")) {
            SecClients client = new SecClients(plan);
            results.put(plan.get("name").asText(), Json.object("events", client.events, "extra", client.extra));
            threads.add(new Thread(client::run));
        }
        threads.forEach(Thread::start);
        for (Thread thread : threads) {
            thread.join();
        }
        Json.writeLine(results);
    }

    private static KafkaProducer<byte[], byte[]> producer(JsonNode config) {
        return new KafkaProducer<>(Json.configs(config), new ByteArraySerializer(), new ByteArraySerializer());
    }

    private static double now() {
        return (System.nanoTime() - origin) / 1e9;
    }

    private static void sleepUntil(double seconds) throws InterruptedException {
        Thread.sleep((long) Math.max(0, (seconds - now()) * 1000));
    }

    private void note(String kind, double began, Throwable error) {
        if (!closing) {
            events.add(Json.object(
                "kind", kind, "began", began, "at", now(), "error", error == null ? null : Json.exception(error)));
        }
    }

    private void run() {
        try {
            sleepUntil(plan.get("start").asDouble());
            if (plan.get("kind").asText().equals("consume")) {
                consume();
            } else {
                produce();
            }
        } catch (InterruptedException | ReflectiveOperationException exception) {
            exception.printStackTrace();
            Runtime.getRuntime().halt(1);
        }
    }

    private boolean attempt(String kind, Runnable call) {
        double began = now();
        try {
            call.run();
            note(kind, began, null);
            return true;
        } catch (RuntimeException exception) {
            note(kind, began, exception);
            return false;
        }
    }

    private void consume() throws InterruptedException {
        var bytes = new ByteArrayDeserializer();
        try (var consumer = new KafkaConsumer<>(Json.configs(plan.get("config")), bytes, bytes)) {
            consumer.subscribe(List.of(plan.get("topic").asText()));
            while (now() < plan.get("stop").asDouble()) {
                attempt("poll", () -> consumer.poll(Duration.ofMillis(500))
                    .forEach(record -> note("consumed", now(), null)));
                sleepUntil(now() + 0.1);
            }
        } catch (RuntimeException exception) {
            note("close", now(), exception);
        }
    }

    private void produce() throws InterruptedException, ReflectiveOperationException {
        List<KafkaProducer<byte[], byte[]>> made = new ArrayList<>();
        if (!attempt("constructor", () -> made.add(producer(plan.get("config"))))) {
            return;
        }
        var producer = made.get(0);
        if (plan.get("kind").asText().equals("metadata")) {
            attempt("metadata", () -> producer.partitionsFor(plan.get("topic").asText()));
        } else {
            if (plan.get("config").has("transactional.id")) {
                attempt("init_transactions", producer::initTransactions);
                attempt("begin_transaction", producer::beginTransaction);
            }
            for (double next = now(); next < plan.get("stop").asDouble();) {
                sleepUntil(next);
                send(producer);
                next = Math.max(next + 1 / plan.get("rate").asDouble(), now());
            }
            inspect(producer);
            Thread flush = new Thread(producer::flush);
            flush.setUncaughtExceptionHandler((thread, exception) -> { });
            flush.start();
            flush.join((long) (plan.get("drain").asDouble() * 1000));
            flush.interrupt();
        }
        closing = true;
        producer.close(Duration.ZERO);
    }

    /** `send_future`: send() ran the callback itself and returned a failed future. */
    private void send(KafkaProducer<byte[], byte[]> producer) {
        double began = now();
        Thread caller = Thread.currentThread();
        var record = new ProducerRecord<byte[], byte[]>(plan.get("topic").asText(), new byte[plan.get("size").asInt()]);
        try {
            producer.send(record, (metadata, error) ->
                note(Thread.currentThread() == caller ? "send_future" : "callback", began, error));
        } catch (RuntimeException exception) {
            note("send", began, exception);
        }
        note("call", began, null);
    }

    private void inspect(KafkaProducer<byte[], byte[]> producer) throws ReflectiveOperationException {
        Map<String, Object> metrics = new TreeMap<>();
        producer.metrics().forEach((name, metric) -> {
            if (name.group().equals("producer-metrics")
                && name.name().matches(".*authentication-total|connection-creation-total|record-retry-total")) {
                metrics.put(name.name(), ((Number) metric.metricValue()).longValue());
            }
        });
        extra.put("metrics", metrics);
        Object manager = field(producer, "transactionManager");
        if (manager != null) {
            extra.put("transaction_manager", Json.object(
                "state", field(manager, "currentState").toString(),
                "queued_requests", ((java.util.Collection<?>) field(manager, "pendingRequests")).size(),
                "request_in_flight", (int) field(manager, "inFlightRequestCorrelationId") != -1));
        }
    }

    private static Object field(Object owner, String name) throws ReflectiveOperationException {
        var field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field.get(owner);
    }
}

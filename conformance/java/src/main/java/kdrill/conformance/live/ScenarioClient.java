package kdrill.conformance.live;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import kdrill.conformance.Json;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * One {@code KafkaProducer} for the application in {@code scenario/application.py}.
 *
 * <p>Prints its port. Each connection is an application thread that sends one call per line and
 * gets one reply, with the call's failure and duration. Delivery callbacks go to standard output.
 * Ends when standard input closes.
 */
public final class ScenarioClient {
    private static final ObjectMapper MAPPER = new ObjectMapper();
    private static final long MONITOR_NANOS = 20_000_000;

    private volatile KafkaProducer<byte[], byte[]> producer;
    private volatile Metric waitingThreads;

    public static void main(String[] args) throws IOException {
        ScenarioClient client = new ScenarioClient();
        ServerSocket server = new ServerSocket(0, 300, InetAddress.getLoopbackAddress());
        Json.writeLine(server.getLocalPort());
        background(() -> {
            while (true) {
                Socket socket = server.accept();
                background(() -> client.serve(socket));
            }
        });
        background(client::reportFullPool);
        Json.readLine();
        Runtime.getRuntime().halt(0);
    }

    private void serve(Socket socket) throws IOException {
        socket.setTcpNoDelay(true);
        BufferedReader calls = new BufferedReader(
            new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
        for (String line = calls.readLine(); line != null; line = calls.readLine()) {
            Exception failure = null;
            JsonNode call = MAPPER.readTree(line);
            long began = System.nanoTime();
            try {
                call(call);
            } catch (Exception thrown) {
                failure = thrown;
            }
            double seconds = (System.nanoTime() - began) / 1e9;
            Object result = Json.object("failure", describe(failure), "seconds", seconds);
            String reply = MAPPER.writeValueAsString(result) + "\n";
            socket.getOutputStream().write(reply.getBytes(StandardCharsets.UTF_8));
        }
    }

    private void call(JsonNode call) throws Exception {
        switch (call.get("do").asText()) {
            case "open" -> open(call.get("config"));
            case "send" -> send(call);
            case "flush" -> producer.flush();
            case "close" -> close(call.get("ms").asLong());
            case "init_transactions" -> producer.initTransactions();
            case "begin_transaction" -> producer.beginTransaction();
            case "commit_transaction" -> producer.commitTransaction();
            case "abort_transaction" -> producer.abortTransaction();
            case "send_offsets_to_transaction" -> sendOffsets(call);
            default -> throw new IllegalArgumentException("unknown call " + call.get("do"));
        }
    }

    private void open(JsonNode config) {
        ByteArraySerializer bytes = new ByteArraySerializer();
        producer = new KafkaProducer<>(Json.configs(config), bytes, bytes);
        producer.metrics().forEach((name, metric) -> {
            if (name.name().equals("waiting-threads")) {
                waitingThreads = metric;
            }
        });
    }

    /** Clients before 2.2 have no {@code close(Duration)}. */
    private void close(long ms) throws ReflectiveOperationException {
        try {
            producer.close(Duration.ofMillis(ms));
        } catch (NoSuchMethodError absent) {
            KafkaProducer.class.getMethod("close", long.class, TimeUnit.class)
                .invoke(producer, ms, TimeUnit.MILLISECONDS);
        }
    }

    /** A callback on the calling thread means that {@code send()} rejected the record. */
    private void send(JsonNode call) throws Exception {
        Thread caller = Thread.currentThread();
        AtomicReference<Exception> rejection = new AtomicReference<>();
        long id = call.get("id").asLong();
        long callbackNanos = call.get("callback_ns").asLong();
        Callback callback = (metadata, failure) -> {
            if (Thread.currentThread() == caller) {
                rejection.set(failure);
                return;
            }
            LockSupport.parkNanos(callbackNanos);
            emit(Json.object("id", id, "failure", describe(failure)));
        };
        Integer partition = call.hasNonNull("partition") ? call.get("partition").asInt() : null;
        String topic = call.get("topic").asText();
        producer.send(
            new ProducerRecord<>(topic, partition, bytes(call, "key"), bytes(call, "value")),
            callback);
        if (rejection.get() != null) {
            throw rejection.get();
        }
    }

    @SuppressWarnings("removal")
    private void sendOffsets(JsonNode call) {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        for (JsonNode row : call.get("offsets")) {
            TopicPartition partition = new TopicPartition(row.get(0).asText(), row.get(1).asInt());
            offsets.put(partition, new OffsetAndMetadata(row.get(2).asLong()));
        }
        ConsumerGroupMetadata group = new ConsumerGroupMetadata(call.get("group").asText());
        producer.sendOffsetsToTransaction(offsets, group);
    }

    /** Reports once that a thread waits for {@code buffer.memory}. */
    private void reportFullPool() {
        while (waitingThreads == null || (Double) waitingThreads.metricValue() == 0) {
            LockSupport.parkNanos(MONITOR_NANOS);
        }
        emit(Json.object("pool_exhausted", true));
    }

    private static byte[] bytes(JsonNode call, String name) {
        return call.hasNonNull(name) ? Base64.getDecoder().decode(call.get(name).asText()) : null;
    }

    private static Object describe(Exception failure) {
        return failure == null ? null : Json.object(
            "error", failure.getClass().getSimpleName(),
            "message", String.valueOf(failure.getMessage()),
            "retriable", failure instanceof RetriableException);
    }

    private static void emit(Object event) {
        try {
            Json.writeLine(event);
        } catch (IOException closed) {
            Runtime.getRuntime().halt(1);
        }
    }

    private interface Work {
        void run() throws IOException;
    }

    private static void background(Work work) {
        new Thread(() -> {
            try {
                work.run();
            } catch (IOException closed) {
                // The application has ended.
            }
        }).start();
    }
}

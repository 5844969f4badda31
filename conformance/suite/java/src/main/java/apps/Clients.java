package apps;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** What the applications share. */
final class Clients {
    static final String SERVERS = System.getenv("KAFKA_BOOTSTRAP_SERVERS");

    static boolean isBuggy(String[] args) {
        return switch (args.length == 1 ? args[0] : "") {
            case "bug" -> true;
            case "fixed" -> false;
            default -> throw new IllegalArgumentException("expected bug or fixed");
        };
    }

    /** Makes an uncaught exception in any thread end the process with status 1. */
    static void exitOnException() {
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
            error.printStackTrace();
            System.exit(1);
        });
    }

    /** The numbers below {@code count}, each after a pause. */
    static Iterable<Integer> paced(int count, long pauseMillis) {
        return () -> IntStream.range(0, count)
                .peek(number -> LockSupport.parkNanos(pauseMillis * 1_000_000))
                .iterator();
    }

    static KafkaProducer<String, String> producer(Map<String, Object> settings) {
        var config = new HashMap<>(settings);
        config.put("bootstrap.servers", SERVERS);
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }

    /** A consumer of committed records that notices added partitions within 2 s. */
    static KafkaConsumer<String, String> consumer(String group) {
        Map<String, Object> config = Map.of(
                "bootstrap.servers", SERVERS,
                "group.id", group,
                "enable.auto.commit", false,
                "auto.offset.reset", "earliest",
                "isolation.level", "read_committed",
                "metadata.max.age.ms", 2000);
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }
}

package apps;

import java.nio.file.Files;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KafkaStreams.State;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Repartitioned;
import org.apache.kafka.streams.state.Stores;
import org.springframework.util.FileSystemUtils;

/** A correct exactly-once Streams application, which emits one running count for each order. */
public final class OrderCounts {
    private static final int ORDERS = 500;

    public static void main(String[] args) throws Exception {
        Clients.exitOnException();
        var seeder = new Seeder("orders", ORDERS);
        var state = Files.createTempDirectory("order-counts");
        var config = new StreamsConfig(Map.of(
                "bootstrap.servers", Clients.SERVERS,
                "application.id", "order-counts",
                "processing.guarantee", "exactly_once_v2",
                "state.dir", state.toString(),
                "statestore.cache.max.bytes", 0,
                "metadata.max.age.ms", 2000,
                "default.key.serde", Serdes.StringSerde.class,
                "default.value.serde", Serdes.StringSerde.class));
        try (var streams = new KafkaStreams(topology(), config);
                var output = Clients.consumer("dashboard")) {
            streams.start();
            output.subscribe(List.of("counts"));
            // This consumer commits nothing, so it reads records again after a rebalance.
            var seen = new HashSet<String>();
            while (seen.size() < ORDERS) {
                for (var count : output.poll(Duration.ofMillis(100))) {
                    seen.add(count.partition() + "@" + count.offset());
                }
                if (streams.state().hasStartedOrFinishedShuttingDown()) {
                    throw new IllegalStateException("Streams stopped at count " + seen.size());
                }
                if (streams.state() == State.RUNNING && seeder.getState() == Thread.State.NEW) {
                    seeder.start();
                }
            }
        } finally {
            FileSystemUtils.deleteRecursively(state);
        }
    }

    private static Topology topology() {
        var builder = new StreamsBuilder();
        builder.<String, String>stream("orders")
                .selectKey((user, order) -> "region-" + Math.floorMod(order.hashCode(), 9))
                .repartition(Repartitioned.<String, String>as("regions").withNumberOfPartitions(3))
                .groupByKey()
                .count(Materialized.as(Stores.inMemoryKeyValueStore("totals")))
                .toStream()
                .mapValues(count -> count.toString())
                .to("counts");
        return builder.build();
    }
}

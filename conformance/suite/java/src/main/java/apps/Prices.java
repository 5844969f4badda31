package apps;

import java.util.ArrayList;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Publishes price updates in bursts. Bug: without idempotence, retries reorder the updates. */
public final class Prices {
    public static void main(String[] args) throws Exception {
        Map<String, Object> config = Map.of(
                "enable.idempotence", !Clients.isBuggy(args), "linger.ms", 0, "batch.size", 1024);
        try (var producer = Clients.producer(config)) {
            var results = new ArrayList<Future<?>>();
            for (int version : Clients.paced(25, 200)) {
                for (int index = 0; index < 60; index++) {
                    String price = "%-200s".formatted("update " + (version * 60 + index));
                    results.add(producer.send(
                            new ProducerRecord<>("prices", "product-" + index % 12, price)));
                }
            }
            for (var result : results) {
                result.get();
            }
        }
    }
}

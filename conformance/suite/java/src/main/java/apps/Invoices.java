package apps;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Turns orders into invoices. Bug: it takes flush() for success, and commits the offsets. */
public final class Invoices {
    private static final int ORDERS = 500;

    public static void main(String[] args) throws Exception {
        boolean isBuggy = Clients.isBuggy(args);
        Clients.exitOnException();
        var seeder = new Seeder("orders", ORDERS);
        try (var consumer = Clients.consumer("invoicing");
                var producer = Clients.producer(Map.of())) {
            consumer.subscribe(List.of("orders"));
            while (consumer.assignment().isEmpty()) {
                consumer.poll(Duration.ofMillis(100));
            }
            seeder.start();
            for (int done = 0; done < ORDERS; ) {
                var results = new ArrayList<Future<?>>();
                for (var order : consumer.poll(Duration.ofMillis(100))) {
                    String invoice = "invoice for " + order.value();
                    results.add(
                            producer.send(new ProducerRecord<>("invoices", order.key(), invoice)));
                }
                producer.flush();
                if (!isBuggy) {
                    for (var result : results) {
                        result.get();
                    }
                }
                if (!results.isEmpty()) {
                    consumer.commitSync();
                }
                done += results.size();
            }
        }
    }
}

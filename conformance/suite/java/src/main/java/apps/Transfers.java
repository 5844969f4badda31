package apps;

import java.util.Map;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.TimeoutException;

/** Books transfers in transactions. Bug: the main loop logs fatal errors and carries on. */
public final class Transfers {
    private static final int ATTEMPTS = 10;

    public static void main(String[] args) {
        boolean isBuggy = Clients.isBuggy(args);
        try (var producer = Clients.producer(Map.of("transactional.id", "transfers-1"))) {
            producer.initTransactions();
            for (int page : Clients.paced(50, 70)) {
                try {
                    book(producer, page);
                } catch (RuntimeException error) {
                    if (!isBuggy) {
                        throw error;
                    }
                    System.err.println("page " + page + ": " + error);
                }
            }
        }
    }

    private static void book(Producer<String, String> producer, int page) {
        for (int attempt = 1; ; attempt++) {
            producer.beginTransaction();
            try {
                for (int id = page * 24; id < (page + 1) * 24; id++) {
                    producer.send(
                            new ProducerRecord<>("transfers", "account-" + id % 12, "no. " + id));
                }
                producer.commitTransaction();
                return;
            } catch (ProducerFencedException | TimeoutException error) {
                // A fenced producer cannot abort, and a commit that timed out may still succeed.
                throw error;
            } catch (KafkaException error) {
                producer.abortTransaction();
                if (attempt == ATTEMPTS) {
                    throw error;
                }
            }
        }
    }
}

package apps;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.RetriableException;

/** Creates an application's input topic and, once started, fills it at about 100 records/s. */
final class Seeder extends Thread {
    private static final int ATTEMPTS = 20;

    private final String topic;
    private final int count;

    Seeder(String topic, int count) throws ExecutionException, InterruptedException {
        this.topic = topic;
        this.count = count;
        try (var admin = Admin.create(Map.of("bootstrap.servers", Clients.SERVERS))) {
            var newTopic = new NewTopic(topic, Optional.empty(), Optional.empty());
            admin.createTopics(List.of(newTopic)).all().get();
        }
    }

    @Override
    public void run() {
        try (var producer = Clients.producer(Map.of("linger.ms", 0))) {
            for (int id : Clients.paced(count, 5)) {
                send(producer, new ProducerRecord<>(topic, "user-" + id % 12, "order " + id));
            }
        } catch (ExecutionException | InterruptedException error) {
            throw new IllegalStateException(error);
        }
    }

    /** Sends a rejected record again, but not one that timed out, which may have been stored. */
    private static void send(
            Producer<String, String> producer, ProducerRecord<String, String> record)
            throws ExecutionException, InterruptedException {
        for (int attempt = 1; ; attempt++) {
            try {
                producer.send(record).get();
                return;
            } catch (ExecutionException error) {
                if (error.getCause() instanceof RetriableException || attempt == ATTEMPTS) {
                    throw error;
                }
            }
        }
    }
}

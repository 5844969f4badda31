import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class OrdersTest {
    @RegisterExtension
    static final Kdrill kafka = new Kdrill();

    @Test
    void ordersSurviveACrashOfTheLeader() throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", kafka.bootstrapServers());
        var strings = new StringSerializer();
        try (var producer = new KafkaProducer<>(config, strings, strings)) {
            producer.send(new ProducerRecord<>("customers", "alice")).get();
            kafka.start();

            for (int number = 1; number <= 200; number++) {
                producer.send(new ProducerRecord<>("orders", "order-" + number)).get();
                if (number == 100) {
                    kafka.command("broker kill leader:orders-0 --for 5s");
                }
            }
        }
        kafka.settle();

        String offsets = kafka.command("kafka-get-offsets.sh --topic orders");
        assertTrue(offsets.contains("orders:0:200"), offsets);
    }
}

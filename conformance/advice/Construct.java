import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.Properties;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Constructs a client for each line of tab-separated settings, and prints "ok" or its error. */
public class Construct {
    public static void main(String[] arguments) {
        boolean isConsumer = arguments[0].equals("consumer");
        new BufferedReader(new InputStreamReader(System.in)).lines()
            .forEach(line -> System.out.println(construct(isConsumer, arguments[1], line)));
    }

    private static String construct(boolean isConsumer, String address, String line) {
        Set<String> known = isConsumer ? ConsumerConfig.configNames() : ProducerConfig.configNames();
        Properties properties = new Properties();
        for (String setting : line.split("\t")) {
            String[] pair = setting.split("=", 2);
            if (!known.contains(pair[0])) {
                return "unknown key " + pair[0];
            }
            properties.put(pair[0], pair[1]);
        }
        properties.put("bootstrap.servers", address);
        try {
            if (isConsumer) {
                properties.put("group.id", "readers");
                new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer()).close();
            } else {
                new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer()).close(Duration.ZERO);
            }
            return "ok";
        } catch (RuntimeException error) {
            return (error + ": " + error.getCause()).replace('\n', ' ');
        }
    }
}

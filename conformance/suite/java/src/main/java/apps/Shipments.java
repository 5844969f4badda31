package apps;

import java.util.ArrayList;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.NewTopic;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.TopicBuilder;
import org.springframework.kafka.core.KafkaTemplate;

/** A correct Spring Boot application, which ends when its listener has seen every shipment. */
@SpringBootApplication(proxyBeanMethods = false)
public class Shipments {
    private static final int COUNT = 1250;

    private final Set<String> seen = ConcurrentHashMap.newKeySet();
    private final CountDownLatch unseen = new CountDownLatch(COUNT);

    public static void main(String[] args) {
        var application = new SpringApplication(Shipments.class);
        application.setDefaultProperties(Map.of(
                "spring.main.banner-mode", "off",
                "spring.kafka.bootstrap-servers", Clients.SERVERS,
                "spring.kafka.admin.fail-fast", true,
                "spring.kafka.consumer.auto-offset-reset", "earliest",
                "spring.kafka.consumer.properties.metadata.max.age.ms", "2000"));
        System.exit(SpringApplication.exit(application.run(args)));
    }

    @Bean
    NewTopic topic() {
        return TopicBuilder.name("shipments").partitions(3).replicas(3).build();
    }

    @KafkaListener(topics = "shipments", groupId = "tracking")
    void track(String shipment) {
        if (seen.add(shipment)) {
            unseen.countDown();
        }
    }

    @Bean
    ApplicationRunner ship(KafkaTemplate<String, String> template) {
        return arguments -> {
            var results = new ArrayList<Future<?>>();
            for (int id : Clients.paced(COUNT, 4)) {
                results.add(template.send("shipments", "depot-" + id % 12, "parcel " + id));
            }
            for (var result : results) {
                result.get();
            }
            unseen.await();
        };
    }
}

package kdrill.conformance.live;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import kdrill.conformance.Json;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Named group members, each polling in a thread of its own.
 *
 * <p>Every line of standard input is `{"do", "member", …}`, where `do` is `start` (with `config`
 * and `topic`), `close`, `stall` (stop calling poll) or `state`. Every answer has the generation,
 * partitions and exception of each open member.
 */
public final class MembersApp {
    private MembersApp() {
    }

    public static void main(String[] args) throws Exception {
        Map<String, Member> members = new TreeMap<>();
        for (String line = Json.readLine(); line != null; line = Json.readLine()) {
            JsonNode call = Json.parse(line);
            String name = call.path("member").asText();
            switch (call.get("do").asText()) {
                case "start" -> {
                    members.put(name, new Member(call));
                    members.get(name).start();
                }
                case "close" -> {
                    Member member = members.remove(name);
                    member.closing = true;
                    member.join();
                }
                case "stall" -> members.get(name).stalled = true;
                case "state" -> { }
                default -> throw new IllegalArgumentException("unknown call: " + line);
            }
            Map<String, Object> states = new TreeMap<>();
            members.forEach((known, member) -> states.put(known, member.state));
            Json.writeLine(states);
        }
        Runtime.getRuntime().halt(0);
    }

    private static final class Member extends Thread {
        private final JsonNode call;
        private volatile boolean closing;
        private volatile boolean stalled;
        private volatile Map<String, Object> state =
            Json.object("generation", -1, "partitions", List.of());

        Member(JsonNode call) {
            this.call = call;
        }

        @Override
        public void run() {
            try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(
                    Json.configs(call.get("config")),
                    new StringDeserializer(), new StringDeserializer())) {
                consumer.subscribe(List.of(call.get("topic").asText()));
                while (!closing) {
                    if (stalled) {
                        Thread.sleep(50);
                        continue;
                    }
                    consumer.poll(Duration.ofMillis(50));
                    state = Json.object(
                        "generation", consumer.groupMetadata().generationId(),
                        "partitions", consumer.assignment().stream()
                            .map(TopicPartition::partition).sorted().toList());
                }
            } catch (Exception thrown) {
                state = Json.object("error", Json.exception(thrown));
            }
        }
    }
}

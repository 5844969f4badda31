package kdrill.conformance.exact;

import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.config.ConfigDef;

/**
 * Prints every key of Kafka's ConfigDefs as tab-separated component, name, type, validator and
 * update mode. Uses reflection, because the classes move between releases.
 */
public final class ConfigKeys {
    private ConfigKeys() {
    }

    public static void main(String[] args) throws Exception {
        Object dynamic = field(
            "org.apache.kafka.server.config.DynamicBrokerConfig#ALL_DYNAMIC_CONFIGS",
            "kafka.server.DynamicBrokerConfig$#AllDynamicConfigs");
        // A Java set or a Scala set, depending on the release.
        List<String> dynamicNames = Arrays.asList(dynamic.toString().split("[\\[\\](), ]+"));
        print("broker", dynamicNames, field(
            "kafka.server.KafkaConfig$#configDef",
            "org.apache.kafka.server.config.AbstractKafkaConfig#CONFIG_DEF"));
        print("topic", List.of(), field(
            "org.apache.kafka.storage.internals.log.LogConfig#CONFIG",
            "kafka.log.LogConfig$#configDef",
            "kafka.log.LogConfig$#kafka$log$LogConfig$$configDef"));
        print("producer", List.of(), field("org.apache.kafka.clients.producer.ProducerConfig#CONFIG"));
        print("consumer", List.of(), field("org.apache.kafka.clients.consumer.ConsumerConfig#CONFIG"));
    }

    private static void print(String component, List<String> dynamic, Object definition) {
        for (ConfigDef.ConfigKey key : ((ConfigDef) definition).configKeys().values()) {
            String validator = key.validator == null ? "" : key.validator.toString();
            System.out.println(String.join("\t", component, key.name, key.type.name(),
                validator.contains("@") ? "custom" : validator,
                dynamic.contains(key.name) ? "dynamic" : "static"));
        }
    }

    /** The value of the first static field that exists, each given as CLASS#FIELD. */
    private static Object field(String... candidates) throws Exception {
        for (String candidate : candidates) {
            String[] parts = candidate.split("#");
            try {
                Field field = Class.forName(parts[0]).getDeclaredField(parts[1]);
                field.setAccessible(true);
                return field.get(null);
            } catch (ClassNotFoundException | NoSuchFieldException absent) {
                // This release keeps it elsewhere.
            }
        }
        throw new IllegalStateException("none of " + List.of(candidates));
    }
}

package kdrill.conformance.live;

import java.lang.management.ManagementFactory;
import java.util.Map;
import java.util.TreeMap;
import javax.management.ObjectName;
import kdrill.conformance.Json;

/** A broker that answers each line of standard input with its listeners' authentication counts. */
public final class SecBroker {
    private SecBroker() {
    }

    public static void main(String[] args) {
        Thread answers = new Thread(() -> {
            try {
                while (Json.readLine() != null) {
                    Json.writeLine(counts());
                }
            } catch (Exception exception) {
                exception.printStackTrace();
            }
        });
        answers.setDaemon(true);
        answers.start();
        kafka.Kafka.main(args);
    }

    private static Object counts() throws Exception {
        var server = ManagementFactory.getPlatformMBeanServer();
        var pattern = new ObjectName("kafka.server:type=socket-server-metrics,networkProcessor=*,*");
        Map<String, Map<String, Long>> counts = new TreeMap<>();
        for (ObjectName bean : server.queryNames(pattern, null)) {
            var listener = counts.computeIfAbsent(bean.getKeyProperty("listener"), key -> new TreeMap<>());
            for (var attribute : server.getMBeanInfo(bean).getAttributes()) {
                String name = attribute.getName();
                if (name.endsWith("authentication-total")) {
                    listener.merge(name, ((Number) server.getAttribute(bean, name)).longValue(), Long::sum);
                }
            }
        }
        return counts;
    }
}

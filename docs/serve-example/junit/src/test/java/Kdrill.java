import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Drives the cluster of `kdrill serve -- mvn test`, and lets it settle after each test. */
final class Kdrill implements BeforeEachCallback, AfterEachCallback {
    private final String url = System.getenv("KDRILL_CONTROL_URL");
    private final HttpClient http =
            HttpClient.newBuilder().proxy(HttpClient.Builder.NO_PROXY).build();

    @Override
    public void beforeEach(ExtensionContext context) {
        if (url == null) {
            throw new IllegalStateException("run the tests as the command of `kdrill serve`");
        }
    }

    @Override
    public void afterEach(ExtensionContext context) throws Exception {
        if (url != null) {
            settle();
        }
    }

    String bootstrapServers() {
        return System.getenv("KAFKA_BOOTSTRAP_SERVERS");
    }

    String command(String line) throws Exception {
        return request("POST", "/command", line);
    }

    /** Starts the timeline and the expectations. Call it once in a run. */
    void start() throws Exception {
        request("POST", "/start", "");
    }

    void settle() throws Exception {
        request("POST", "/settle", "");
    }

    /** The report so far, as JSON. */
    String report() throws Exception {
        return request("GET", "/report", "");
    }

    private String request(String method, String path, String body) throws Exception {
        var request = HttpRequest.newBuilder(URI.create(url + path))
                .header("Authorization", "Bearer " + System.getenv("KDRILL_CONTROL_TOKEN"))
                .method(method, BodyPublishers.ofString(body));
        var response = http.send(request.build(), BodyHandlers.ofString());
        if (response.statusCode() != 200) {
            throw new IOException(path + ": " + response.statusCode() + " " + response.body());
        }
        return response.body();
    }
}

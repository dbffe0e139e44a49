/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import io.quorate.manual.MonitoringFiles;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** A real Prometheus with the shipped configuration. It scrapes more often, and its alerts fire without waiting. */
final class Prometheus implements AutoCloseable {
    private final HttpClient http = HttpClient.newHttpClient();
    private final String address = "127.0.0.1:" + LiveCluster.freePorts(1).get(0);
    private final Process process;

    Prometheus(Path directory, List<String> targets) throws IOException {
        Files.writeString(
                directory.resolve("alerts.yaml"),
                Files.readString(MonitoringFiles.ALERTS).replaceAll("(?m)^ +for: .*$", ""));
        Files.writeString(
                directory.resolve("prometheus.yaml"),
                Files.readString(MonitoringFiles.DIRECTORY.resolve("prometheus.yaml"))
                        .replace("15s", Await.PATIENCE == 1 ? "1s" : "2s")
                        .replaceFirst("targets: .*", "targets: " + targets));
        process = new ProcessBuilder(
                        "prometheus",
                        "--config.file=prometheus.yaml",
                        "--storage.tsdb.path=series",
                        "--log.level=warn",
                        "--web.listen-address=" + address)
                .directory(directory.toFile())
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    /** Whether the query returns at least one number now. */
    boolean hasData(String query) throws IOException, InterruptedException {
        return MonitoringFiles.all(ask(query), "value")
                .anyMatch(
                        sample -> !sample.getAsJsonArray().get(1).getAsString().equals("NaN"));
    }

    /** Returns the values that a label has in the result of the query. */
    Set<String> labels(String query, String label) throws IOException, InterruptedException {
        return MonitoringFiles.all(ask(query), label)
                .map(JsonElement::getAsString)
                .collect(Collectors.toSet());
    }

    private JsonElement ask(String query) throws IOException, InterruptedException {
        URI uri = URI.create("http://" + address + "/api/v1/query?query=" + URLEncoder.encode(query, UTF_8));
        HttpResponse<String> answer =
                http.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString());
        if (answer.statusCode() != 200) {
            throw new IOException(answer.body());
        }
        return JsonParser.parseString(answer.body());
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}

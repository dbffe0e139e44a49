/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.TopicOptions;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.WithQuorate;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("tools")
@DisplayName("A proxy with its file from deploy/proxy")
@Timeout(300)
@WithQuorate(http = true, settings = "http.refuse_http10_reads=true")
class ProxyFilesTest {
    /** More than nginx takes by default. */
    private static final String VALUE = "x".repeat(2 << 20);

    private static final List<String> ODD_NAMES = List.of(
            "dc-1",
            "dc-1/offsets",
            "a//b/",
            "a/../b",
            "billing_#eu",
            "ann@shop",
            "a b:c+d",
            "100%2F",
            "what?",
            "Müller",
            "Job`1[[A, B=1]]");

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @ParameterizedTest
    @ValueSource(strings = {"nginx.conf", "haproxy.cfg"})
    @DisplayName("passes on a large append, and a read over HTTP/1.1")
    void passesOn(String file, TestCluster cluster, @TempDir Path directory) throws Exception {
        cluster.createTopic(file, 1);
        try (ReverseProxy proxy =
                ReverseProxy.shipped(directory, file, cluster.node(1).httpUri().getAuthority())) {
            URI records = URI.create("http://" + proxy.address() + "/v1/topics/" + file + "/records");

            send(HttpRequest.newBuilder(records)
                    .header("Content-Type", "application/json")
                    .POST(BodyPublishers.ofString("{\"records\": [{\"value\": \"" + VALUE + "\"}]}")));

            assertTrue(send(HttpRequest.newBuilder(records)).contains(VALUE));
        }
    }

    @ParameterizedTest(name = "{0} at {1}")
    @CsvSource({"nginx.conf, /", "nginx.conf, /quorate/", "haproxy.cfg, /", "haproxy.cfg, /quorate/"})
    @DisplayName("passes on the odd names of groups, keys, transactions and users:")
    void oddNames(String file, String prefix, TestCluster cluster, @TempDir Path directory) throws Exception {
        String topic = file + prefix.length();
        cluster.client()
                .admin()
                .createTopic(
                        topic,
                        1,
                        0,
                        TopicOptions.NONE.withSettings(Map.of("cleanup.policy", "compact", "compaction", "on")));
        String node = cluster.node(1).httpUri().getAuthority();
        try (ReverseProxy proxy = ReverseProxy.shipped(
                directory, file, node, config -> prefix.equals("/") ? config : withPrefix(config))) {
            String api = "http://" + proxy.address() + prefix + "v1/";
            for (String name : ODD_NAMES) {
                String encoded = encoded(name);
                post(api + "topics/" + topic + "/records", "{'records': [{'key': '" + name + "', 'value': 'v'}]}");
                post(api + "groups/" + encoded + "/offsets", "{'offsets': [{'topic': '" + topic + "', 'offset': 0}]}");
                cluster.client().transactionalProducer(name).close();

                for (String path : List.of(
                        "groups/", "transactions/", "topics/" + topic + "/keys/", "topics/" + topic + "/keys?key=")) {
                    String answer = send(to(api + path + encoded));
                    assertTrue(answer.contains('"' + name + '"'), () -> path + name + ": " + answer);
                }
                send(to(api + "groups/" + encoded).DELETE());
            }
            String user = "dn:CN=Zoë 100%/a?,O=Acme";
            post(api + "users", "{'user': '" + user + "'}");
            send(to(api + "users/" + encoded(user)).DELETE());
        }
    }

    private static String withPrefix(String config) {
        return config.replace("location / {", "location /quorate/ {")
                .replace("proxy_pass http://quorate;", "")
                .replaceAll("(?m)^ *#   (?=rewrite|return|proxy_pass|http-request)", "");
    }

    private static String encoded(String name) {
        return URLEncoder.encode(name, UTF_8).replace("+", "%20");
    }

    private static HttpRequest.Builder to(String uri) {
        return HttpRequest.newBuilder(URI.create(uri));
    }

    private void post(String uri, String json) throws IOException, InterruptedException {
        send(to(uri).header("Content-Type", "application/json").POST(BodyPublishers.ofString(json.replace('\'', '"'))));
    }

    private String send(HttpRequest.Builder request) throws IOException, InterruptedException {
        HttpResponse<String> response = http.send(request.build(), BodyHandlers.ofString());
        assertEquals(200, response.statusCode(), response::body);
        return response.body();
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.testkit.TestCluster;
import io.quorate.testkit.WithQuorate;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("tools")
@DisplayName("A proxy with its file from deploy/proxy")
@Timeout(300)
@WithQuorate(http = true, settings = "http.refuse_http10_reads=true")
class ProxyFilesTest {
    /** More than nginx takes by default. */
    private static final String VALUE = "x".repeat(2 << 20);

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

    private String send(HttpRequest.Builder request) throws IOException, InterruptedException {
        HttpResponse<String> response = http.send(request.build(), BodyHandlers.ofString());
        assertEquals(200, response.statusCode(), response::body);
        return response.body();
    }
}

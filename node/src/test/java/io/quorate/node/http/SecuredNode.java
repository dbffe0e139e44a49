/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.node.config.NodeConfigLoader;
import io.quorate.node.server.QuorateServer;
import io.quorate.node.server.ServerOptions;
import io.quorate.wire.tls.CertificateAuthority;
import io.quorate.wire.tls.CertifiedKey;
import io.quorate.wire.tls.Pem;
import io.quorate.wire.tls.Trust;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Base64;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.Assertions;

/** A real node with TLS and the first administrator, on free ports. */
final class SecuredNode implements AutoCloseable {
    static final String PASSWORD = "only for this test";

    final CertificateAuthority ca = CertificateAuthority.create("secure");
    final QuorateServer server;
    private final Path caFile;

    SecuredNode(Path directory, String tlsMode) throws Exception {
        caFile = directory.resolve("ca.crt");
        ca.own().write(caFile, directory.resolve("ca.key"));
        ca.issueNode(1, List.of("127.0.0.1")).write(directory.resolve("node.crt"), directory.resolve("node.key"));
        List<String> settings = List.of(
                "cluster.id=secure",
                "node.id=1",
                "cluster.nodes=1@127.0.0.1:7500",
                "http.listen=127.0.0.1:7600",
                "metrics.listen=127.0.0.1:7700",
                "data.dir=" + directory.resolve("data"),
                "tls.mode=" + tlsMode,
                "tls.ca_file=" + caFile,
                "tls.cert_file=" + directory.resolve("node.crt"),
                "tls.key_file=" + directory.resolve("node.key"),
                "auth.admin_file=" + Files.writeString(directory.resolve("admin"), "admin:" + PASSWORD));
        server = QuorateServer.start(
                ServerOptions.of(NodeConfigLoader.load(Optional.empty(), Map.of(), settings), Assertions::fail)
                        .onAnyPorts());
        assertTrue(server.awaitReady(Duration.ofMinutes(1)));
    }

    static String basic(String user, String password) {
        return "Basic " + Base64.getEncoder().encodeToString((user + ":" + password).getBytes(UTF_8));
    }

    /** @param authorization empty for none */
    Visitor visitor(String authorization, CertifiedKey... certificate) throws GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(
                Stream.of(certificate).map(CertifiedKey::keyManager).toArray(KeyManager[]::new),
                new TrustManager[] {Trust.of(Pem.certificates(caFile))},
                null);
        HttpClient client = HttpClient.newBuilder()
                .sslContext(context)
                .proxy(HttpClient.Builder.NO_PROXY)
                .version(HttpClient.Version.HTTP_1_1)
                .build();
        return new Visitor(client, "https://127.0.0.1:" + server.httpPort().orElseThrow(), authorization);
    }

    record Visitor(HttpClient client, String base, String authorization) {
        Visitor at(String scheme, OptionalInt port) {
            return new Visitor(client, scheme + "://127.0.0.1:" + port.orElseThrow(), authorization);
        }

        HttpResponse<String> get(String path) throws Exception {
            return send("GET", path, "");
        }

        /** @param json has single quotes in place of double ones */
        HttpResponse<String> send(String method, String path, String json, String... headers) throws Exception {
            return client.send(request(method, path, json, headers), HttpResponse.BodyHandlers.ofString());
        }

        String post(String path, String json, String... headers) throws Exception {
            HttpResponse<String> response = send("POST", path, json, headers);
            assertEquals(200, response.statusCode(), response.body());
            return response.body();
        }

        Iterator<String> follow(String path) throws Exception {
            return client.send(request("GET", path, ""), HttpResponse.BodyHandlers.ofLines())
                    .body()
                    .iterator();
        }

        private HttpRequest request(String method, String path, String json, String... headers) {
            HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(base + path))
                    .method(method, HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')))
                    .header("Content-Type", "application/json");
            if (headers.length > 0) {
                request.headers(headers);
            }
            return (authorization.isEmpty() ? request : request.header("Authorization", authorization)).build();
        }
    }

    @Override
    public void close() {
        server.stop(Duration.ZERO);
    }
}

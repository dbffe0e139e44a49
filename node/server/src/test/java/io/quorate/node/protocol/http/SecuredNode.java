/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.quorate.node.config.NodeConfigLoader;
import io.quorate.node.protocol.plugin.Plugin;
import io.quorate.node.server.QuorateServer;
import io.quorate.node.server.ServerOptions;
import io.quorate.node.server.features.Plugins;
import io.quorate.node.testing.Await;
import io.quorate.wire.tls.CertificateAuthority;
import io.quorate.wire.tls.CertifiedKey;
import io.quorate.wire.tls.Pem;
import io.quorate.wire.tls.Trust;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.Assertions;

/** A real node with TLS and the first administrator, on free ports. */
final class SecuredNode implements AutoCloseable {
    static final String PASSWORD = "only for this test";

    final CertificateAuthority ca = CertificateAuthority.create("secure");
    final Visitor admin;
    final Path caFile;

    /** Null after the close. A static field may keep this object, and a server has 16 MiB or more outside the heap. */
    QuorateServer server;

    /** @param more further settings, as key=value */
    SecuredNode(Path directory, String tlsMode, String... more) throws Exception {
        this(directory, Plugins.ALL, tlsMode, more);
    }

    SecuredNode(Path directory, List<Plugin> plugins, String tlsMode, String... more) throws Exception {
        caFile = directory.resolve("ca.crt");
        ca.own().write(caFile, directory.resolve("ca.key"));
        ca.issueNode(1, List.of("127.0.0.1")).write(directory.resolve("node.crt"), directory.resolve("node.key"));
        List<String> settings = new ArrayList<>(List.of(
                "cluster.id=secure",
                "node.id=1",
                "node.join=false",
                "cluster.nodes=1@127.0.0.1:7500",
                "http.listen=127.0.0.1:7600",
                "metrics.listen=127.0.0.1:7700",
                "data.dir=" + directory.resolve("data"),
                "tls.mode=" + tlsMode,
                "tls.ca_file=" + caFile,
                "tls.cert_file=" + directory.resolve("node.crt"),
                "tls.key_file=" + directory.resolve("node.key"),
                "auth.admin_file=" + Files.writeString(directory.resolve("admin"), "admin:" + PASSWORD)));
        settings.addAll(List.of(more));
        server = QuorateServer.start(
                ServerOptions.of(NodeConfigLoader.load(Optional.empty(), Map.of(), settings), Assertions::fail)
                        .onAnyPorts(),
                UnaryOperator.identity(),
                plugins);
        assertTrue(server.awaitReady(Duration.ofMinutes(1)));
        admin = visitor(basic("admin", PASSWORD));
    }

    /** Creates a user with rules such as "allow read topic orders", and logs in with a certificate. */
    Visitor user(String name, String... rules) throws Exception {
        admin.post("/v1/users", "{'user': '" + name + "'}");
        for (String rule : rules) {
            addRule(name, rule);
        }
        return visitor("", ca.issueUser(name));
    }

    /** A name that ends with an asterisk is a prefix. */
    void addRule(String principal, String rule) throws Exception {
        String[] words = (rule + " ").split(" ", -1);
        admin.post(
                "/v1/acls",
                "{'acls': [{'principal': '" + principal + "', 'deny': " + words[0].equals("deny") + ", 'operation': '"
                        + words[1] + "', 'resourceKind': '" + words[2] + "', 'name': '" + words[3].replace("*", "")
                        + "', 'prefix': " + words[3].endsWith("*") + "}]}");
    }

    /** Waits for a record of the audit log that contains all of these texts. */
    JsonObject awaitAudit(String... parts) {
        Await.until("the audit log has " + List.of(parts), () -> !audit(parts).isEmpty());
        return audit(parts).get(0);
    }

    /** The records of both partitions of the audit log that contain all of these texts. */
    List<JsonObject> audit(String... parts) {
        return Stream.of(0, 1)
                .map(partition -> assertDoesNotThrow(
                        () -> admin.get("/v1/topics/@audit/partitions/" + partition + "/records?offset=0")))
                .flatMap(response -> response.body().lines())
                .map(SecuredNode::json)
                .filter(line -> line.has("value"))
                .map(record -> record.get("value").getAsString())
                .filter(event -> Stream.of(parts).allMatch(event::contains))
                .map(SecuredNode::json)
                .toList();
    }

    /** Issues a certificate that has this host name and no URN. */
    CertifiedKey issueFor(String host) throws Exception {
        Path certificate = caFile.resolveSibling(host + ".crt");
        Path key = caFile.resolveSibling(host + ".key");
        String request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=client"
                + " -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:" + host;
        Stream<Object> files = Stream.of(
                "-CA", caFile, "-CAkey", caFile.resolveSibling("ca.key"), "-out", certificate, "-keyout", key);
        run(Stream.concat(Stream.of(request.split(" ")), files.map(String::valueOf))
                .toList());
        return CertifiedKey.read(certificate, key);
    }

    /** Returns the output of a program. */
    static String run(List<String> command) throws IOException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        return new String(process.getInputStream().readAllBytes(), UTF_8);
    }

    static JsonObject json(String text) {
        return JsonParser.parseString(text).getAsJsonObject();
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

        /** Does not wait for the body, which may be a stream without an end. */
        int status(String method, String path) throws Exception {
            HttpResponse<InputStream> response =
                    client.send(request(method, path, ""), HttpResponse.BodyHandlers.ofInputStream());
            response.body().close();
            return response.statusCode();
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
        server = null;
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonParser;
import io.quorate.kafka.clients.Programs;
import io.quorate.node.protocol.http.json.FlatJson;
import io.quorate.wire.tls.CertificateAuthority;
import io.quorate.wire.tls.Pem;
import io.quorate.wire.tls.Trust;
import java.io.IOException;
import java.net.CookieManager;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/** A real issuer, with the realm of {@code programs/keycloak/realm.json}. */
final class Keycloak implements AutoCloseable {
    private static final Pattern ACTION = Pattern.compile("<form[^>]* action=\"([^\"]+)");
    private static final Pattern CODE = Pattern.compile("name=\"code\" value=\"([^\"]+)");

    final Path authority;
    private final int port = LoneNode.freePort();
    private final Path log;
    private final QuorateProcess process;
    private final SSLContext tls = SSLContext.getInstance("TLS");
    private final HttpClient http;

    Keycloak(Path directory) throws Exception {
        authority = directory.resolve("issuer-ca.crt");
        log = directory.resolve("keycloak.log");
        Path certificate = directory.resolve("issuer.crt");
        Path key = directory.resolve("issuer.key");
        CertificateAuthority own = CertificateAuthority.create("corp");
        own.own().write(authority, directory.resolve("issuer-ca.key"));
        own.issueNode(1, List.of("127.0.0.1")).write(certificate, key);
        tls.init(null, new TrustManager[] {Trust.of(Pem.certificates(authority))}, null);
        http = HttpClient.newBuilder().sslContext(tls).build();
        process = QuorateProcess.start(
                List.of(Programs.file("keycloak/run"), "start"),
                Map.of(),
                log,
                log,
                "" + port,
                "" + certificate,
                "" + key);
    }

    void awaitStart() throws IOException {
        Await.until(
                "Keycloak listens",
                Duration.ofMinutes(5),
                () -> !process.isAlive() || Files.readString(log).contains("Listening on"));
        assertTrue(process.isAlive(), Files.readString(log));
    }

    String origin() {
        return "https://127.0.0.1:" + port;
    }

    String url() {
        return origin() + "/realms/corp";
    }

    String tokenUrl() {
        return url() + "/protocol/openid-connect/token";
    }

    /** Does what a person does with the link of the device flow. */
    void confirm(String link, String user) throws Exception {
        HttpClient browser = HttpClient.newBuilder()
                .sslContext(tls)
                .cookieHandler(new CookieManager())
                .followRedirects(HttpClient.Redirect.NORMAL)
                .build();
        String login = send(browser, HttpRequest.newBuilder(URI.create(link)));
        String consent =
                send(browser, form(find(ACTION, login), "username=" + user + "&password=" + user + "-password"));
        send(browser, form(find(ACTION, consent), "accept=Yes&code=" + find(CODE, consent)));
    }

    /** A token by client credentials. */
    String tokenOf(String client) throws Exception {
        String fields = "grant_type=client_credentials&client_id=" + client + "&client_secret=" + client + "-secret";
        return new FlatJson(send(http, form(tokenUrl(), fields))).text("access_token");
    }

    void setLifetime(Duration lifetime) throws Exception {
        administer("PUT", "", "{'accessTokenLifespan': " + lifetime.toSeconds() + "}");
    }

    /** @param method POST gives the role, DELETE withdraws it */
    void changeRole(String method, String user, String role) throws Exception {
        administer(
                method,
                "/users/" + firstId("/users?exact=true&username=" + user) + "/role-mappings/realm",
                "[" + administer("GET", "/roles/" + role, "") + "]");
    }

    /** From now on, a new key signs with ES256. Returns the path of the earlier key. */
    String rotateKey() throws Exception {
        String earlier = "/components/" + firstId("/components?name=rsa-generated");
        administer(
                "POST",
                "/components",
                "{'name': 'next', 'providerId': 'ecdsa-generated', 'providerType': 'org.keycloak.keys.KeyProvider'}");
        administer("PUT", "", "{'defaultSignatureAlgorithm': 'ES256'}");
        return earlier;
    }

    String administer(String method, String path, String json) throws Exception {
        return send(
                http,
                HttpRequest.newBuilder(URI.create(origin() + "/admin/realms/corp" + path))
                        .header("Authorization", "Bearer " + tokenOf("tests"))
                        .header("Content-Type", "application/json")
                        .method(method, BodyPublishers.ofString(json.replace('\'', '"'))));
    }

    private String firstId(String path) throws Exception {
        return JsonParser.parseString(administer("GET", path, ""))
                .getAsJsonArray()
                .get(0)
                .getAsJsonObject()
                .get("id")
                .getAsString();
    }

    private HttpRequest.Builder form(String address, String fields) {
        return HttpRequest.newBuilder(URI.create(origin()).resolve(address))
                .header("Content-Type", "application/x-www-form-urlencoded")
                .POST(BodyPublishers.ofString(fields));
    }

    private static String send(HttpClient client, HttpRequest.Builder request) throws Exception {
        HttpResponse<String> response = client.send(request.build(), HttpResponse.BodyHandlers.ofString());
        assertTrue(response.statusCode() < 300, () -> response + " " + response.body());
        return response.body();
    }

    private static String find(Pattern pattern, String page) {
        Matcher found = pattern.matcher(page);
        assertTrue(found.find(), page);
        return found.group(1).replace("&amp;", "&");
    }

    /** Returns when the port is closed. */
    @Override
    public void close() {
        ProcessHandle.of(process.pid()).stream()
                .flatMap(ProcessHandle::descendants)
                .forEach(java -> {
                    java.destroyForcibly();
                    java.onExit().join();
                });
        process.kill();
    }
}

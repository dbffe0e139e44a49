/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.CliUnderTest.Ran;
import io.quorate.client.ClientConfig;
import io.quorate.client.Tls;
import io.quorate.client.grpc.DirectChannels;
import io.quorate.node.server.QuorateServer;
import io.quorate.v1.ClusterServiceGrpc;
import io.quorate.v1.DescribeClusterRequest;
import io.quorate.wire.tls.CertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("sockets")
@DisplayName("When the connection breaks after a change and before its answer")
@Timeout(120)
class LostAnswerTest {
    @TempDir
    static Path directory;

    private static LosingRelay relay;
    private static QuorateServer server;
    private static DirectChannels direct;

    @BeforeAll
    static void start() throws Exception {
        CertificateAuthority ca = CertificateAuthority.create("verbs");
        ca.own().write(file("ca.crt"), file("ca.key"));
        ca.issueNode(1, List.of("127.0.0.1")).write(file("node.crt"), file("node.key"));
        ca.issueUser("admin").write(file("admin.crt"), file("admin.key"));
        relay = new LosingRelay();
        server = OneNode.start(
                directory,
                Map.of(
                        "QUORATE_CLIENT_ADVERTISE", relay.address(),
                        "QUORATE_TLS_CA_FILE", file("ca.crt").toString(),
                        "QUORATE_TLS_CERT_FILE", file("node.crt").toString(),
                        "QUORATE_TLS_KEY_FILE", file("node.key").toString(),
                        "QUORATE_AUTH_ADMIN_FILE",
                                Files.writeString(file("first"), "admin:not used here")
                                        .toString()));
        relay.leadTo(server.clientPort());
        direct = new DirectChannels(ClientConfig.of(relay.address())
                .withTls(Tls.trusting(file("ca.crt")).withCertificate(file("admin.crt"), file("admin.key"))));
        // From here on, only the tests change the registry.
        ok(run("topic create first --partitions 1"));
        ok(run("read @audit/0@0 --follow -n 1"));
    }

    @AfterAll
    static void stop() throws IOException {
        direct.close();
        relay.close();
        server.close();
        server = null;
    }

    private static Path file(String name) {
        return directory.resolve(name);
    }

    private static CliUnderTest cli() {
        return new CliUnderTest(directory, Map.of("HOME", directory.toString()));
    }

    private static String[] words(String line) {
        String login = line.contains("--user") || line.contains("--token-file")
                ? ""
                : " --cert-file admin.crt --key-file admin.key";
        return (line + login + " --ca-file ca.crt -b " + relay.address()).split(" ");
    }

    private static Ran run(String line) {
        return cli().run(words(line));
    }

    private static String ok(Ran ran) {
        assertEquals(0, ran.exitCode(), ran::toString);
        return ran.out();
    }

    private static long registryIndex() {
        return ClusterServiceGrpc.newBlockingStub(direct.to("127.0.0.1:" + server.clientPort()))
                .describeCluster(DescribeClusterRequest.getDefaultInstance())
                .getMetadata()
                .getCommitIndex();
    }

    /** Runs a command, and loses so many answers once it has changed the registry. */
    private static Ran losing(int answers, String line) {
        long before = registryIndex();
        AtomicInteger lost = new AtomicInteger();
        relay.loses = () -> registryIndex() > before && lost.getAndIncrement() < answers;
        Ran ran = run(line);
        relay.loses = () -> false;
        assertTrue(lost.get() > 0, ran::toString);
        return ran;
    }

    /** Stores a password, and returns the options of its login. */
    private static String as(String user, String password) throws IOException {
        return " --user " + user + " --password-file "
                + Files.writeString(Files.createTempFile(directory, "", ""), password);
    }

    private static String with(String token) throws IOException {
        return " --token-file " + Files.writeString(Files.createTempFile(directory, "", ""), token);
    }

    @Test
    @DisplayName("user add prints the password")
    void userAdd() throws IOException {
        ok(run("topic list" + as("ann", ok(losing(1, "user add ann")))));
    }

    @Test
    @DisplayName("user set prints the password that has replaced the one of its own login")
    void ownPassword() throws IOException {
        String old = as("ben", ok(run("user add ben")));

        ok(run("topic list" + as("ben", ok(losing(1, "user set ben --generate-password" + old)))));
    }

    @Test
    @DisplayName("user set keeps the previous password beside the new one")
    void secondPassword() throws IOException {
        String old = as("cat", ok(run("user add cat")));

        ok(run("topic list" + as("cat", ok(losing(1, "user set cat --generate-password --keep-previous")))));
        ok(run("topic list" + old));
    }

    @Test
    @DisplayName("token create leaves one token")
    void token() throws IOException {
        ok(run("user add dan --no-password"));

        String token = ok(losing(1, "token create dan"));

        assertEquals(1, ok(run("token list dan" + with(token))).lines().count());
    }

    @Test
    @DisplayName("a removal does not claim that there was nothing to remove")
    void removals() {
        ok(run("user add eve --no-password"));
        ok(run("acl add eve --allow read --topic first"));

        ok(losing(1, "token revoke " + ok(run("token create eve")).strip()));
        ok(losing(1, "acl remove eve --allow read --topic first"));
        ok(losing(1, "user remove eve"));
    }

    @Test
    @DisplayName("a command that has ended its own login says that it may have taken effect")
    void ownToken() throws IOException {
        String token = ok(run("token create")).strip();

        Ran ran = losing(1, "token revoke " + token + with(token));

        assertTrue(ran.exitCode() != 0 && ran.err().contains("may have taken effect"), ran::toString);
    }

    @ParameterizedTest
    @CsvSource({"user add fay, fay", "user set admin --generate-password, admin", "token create,"})
    @DisplayName("a command that never gets an answer fails, says so, and prints the secret:")
    void neverAnswered(String line, String user) throws IOException {
        Ran ran = losing(Integer.MAX_VALUE, line + " --timeout 2s");

        assertTrue(ran.exitCode() != 0 && ran.err().contains("the outcome is unknown"), ran::toString);
        ok(run("topic list" + (user == null ? with(ran.out()) : as(user, ran.out()))));
    }

    @Test
    @DisplayName("a command that was surely refused prints no secret")
    void refused() {
        Ran ran = run("user add admin");

        assertTrue(ran.err().contains("exists already") && ran.out().isEmpty(), ran::toString);
    }

    @Test
    @DisplayName("a secret that standard output does not take goes to standard error")
    void brokenOutput() throws IOException {
        Ran ran = cli().runWithoutReader(words("user add gus"));

        Matcher password = Pattern.compile("the new password is (\\w+)").matcher(ran.err());
        assertTrue(ran.exitCode() != 0 && password.find(), ran::toString);
        ok(run("topic list" + as("gus", password.group(1))));
    }
}

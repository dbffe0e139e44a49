/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.CliUnderTest.Ran;
import io.quorate.cli.base.ExitCode;
import io.quorate.logstore.DataDirectory;
import io.quorate.logstore.io.NioDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("quorate server --show-config or --check")
class ShowConfigTest {
    @TempDir
    Path directory;

    private Ran run(String line) {
        return new CliUnderTest(directory, Map.of()).run(line.split(" "));
    }

    private Ran show(String options) {
        return run("server --show-config --config node.yaml" + options);
    }

    @BeforeEach
    void configure() throws IOException {
        run("cert init shop");
        run("cert node 1");
        Files.writeString(directory.resolve("admin"), "\uFEFFadmin:correct horse\r\n", UTF_16LE);
        Files.writeString(directory.resolve("node.yaml"), """
                cluster: {id: shop, nodes: "1@127.0.0.1:2"}
                node.id: 1
                data.dir: DIR/data
                auth.admin_file: DIR/admin
                tls: {cert_file: DIR/certs/node-1.crt, key_file: DIR/certs/node-1.key, ca_file: DIR/certs/ca.crt}
                """.replace("DIR", directory.toString()));
    }

    @Test
    @DisplayName("accepts usable files, and creates nothing")
    void usable() {
        Ran ran = show("");

        assertEquals(new Ran(0, ran.out(), ""), ran);
        assertEquals(new Ran(0, "", ""), run("server --check --config node.yaml"));
        assertFalse(Files.exists(directory.resolve("data")));
    }

    @ParameterizedTest
    @CsvSource({"'', 0", "--check, 2"})
    @DisplayName("prints the values and names every file that a node would refuse, but fails only with --check")
    void missing(String check, int exitCode) {
        Ran ran = show(" --set auth.admin_file=nope --set tls.key_file=nope2 " + check);

        assertEquals(exitCode, ran.exitCode());
        assertTrue(ran.out().contains("tls.key_file = nope2"), ran.out());
        assertTrue(ran.err().contains("auth.admin_file names a file that does not exist"), ran.err());
        assertTrue(ran.err().contains("nope2 does not exist"), ran.err());
    }

    @ParameterizedTest
    @CsvSource({"admin, is no directory", "admin/data, is no directory"})
    @DisplayName("fails with --check if data.dir cannot be a directory")
    void dataInFile(String path, String words) {
        Ran ran = run("server --check --config node.yaml --set data.dir=" + directory.resolve(path));

        assertEquals(ExitCode.PRECONDITION, ran.exitCode());
        assertTrue(ran.err().contains(directory.resolve("admin") + ": " + words), ran.err());
    }

    @Test
    @DisplayName("accepts the locked data directory of its own node with --check, and refuses that of another")
    @SuppressWarnings("try") // The directory only has to be locked.
    void dataOfAnother() {
        try (DataDirectory own = DataDirectory.open(new NioDisk(), directory.resolve("data"), "shop", 1, 7);
                DataDirectory other = DataDirectory.open(new NioDisk(), directory.resolve("other"), "shop", 2, 8)) {
            assertEquals(new Ran(0, "", ""), run("server --check --config node.yaml"));

            Ran ran = run("server --check --config node.yaml --set data.dir=" + other.root());

            assertEquals(ExitCode.PRECONDITION, ran.exitCode());
            assertTrue(ran.err().contains("belongs to node 2 of cluster 'shop'"), ran.err());
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            client.listen=192.0.2.1:1 |                         | has no TLS
            peer.listen=0.0.0.0:1     |                         | has no TLS
            http.listen=[::]:1        |                         | has no TLS
            kafka.listen=0.0.0.0:1    |                         | has no TLS
            metrics.listen=0.0.0.0:1  |                         | has no TLS
            peer.listen=0.0.0.0:1     | TLS -s tls.mode=prefer  | takes plain text with tls.mode prefer
            peer.listen=0.0.0.0:1     | TLS                     | has no administrator; set auth.admin_file
            """)
    @DisplayName("refuses a port beyond loopback without TLS and an administrator, unless an open cluster is allowed")
    void exposed(String port, @Nullable String options, String lack) {
        String tls = "-s tls.cert_file=DIR/node-1.crt -s tls.key_file=DIR/node-1.key -s tls.ca_file=DIR/ca.crt"
                .replace("DIR", directory.resolve("certs").toString());
        String check = "server --check -s cluster.id=shop -s cluster.nodes=1@127.0.0.1:2 -s node.id=1 -s data.dir="
                + directory.resolve("data") + " -s " + port
                + (options == null ? "" : " " + options.replace("TLS", tls));

        Ran ran = run(check);

        assertEquals(ExitCode.USAGE, ran.exitCode());
        assertTrue(ran.err().contains("beyond loopback (" + port.replaceFirst("=.*", ")")), ran.err());
        assertTrue(ran.err().contains(lack) && ran.err().contains("security.allow_open"), ran.err());
        assertEquals(0, run(check + " -s security.allow_open=true").exitCode());
        assertEquals(0, run("server --check --config node.yaml -s " + port).exitCode());
    }

    @Test
    @DisplayName("warns if the certificate lacks the host that the node advertises")
    void otherHost() {
        Ran ran = show(" --set client.advertise=log-1.example:7400");

        assertEquals(0, ran.exitCode());
        assertTrue(ran.err().contains("does not name log-1.example"), ran.err());
    }

    @ParameterizedTest(name = "{2}")
    @CsvSource({
        "'ad\u200bmin:correct horse', 2, U+200B (zero width space)",
        "'\u0430dmin:correct horse', 2, U+0430 (cyrillic small letter a)",
        "'admin\uff1acorrect horse', 2, U+FF1A (fullwidth colon)",
        "'admin:correct horse\u00a0', 0, U+00A0 (no-break space)"
    })
    @DisplayName("names an invisible or look-alike character in the administrator's file, but not the password:")
    void oddAdministrator(String line, int exitCode, String character) throws IOException {
        Files.writeString(directory.resolve("admin"), line);

        Ran ran = run("server --check --config node.yaml");

        assertEquals(exitCode, ran.exitCode());
        assertTrue(ran.err().contains(character) && !ran.err().contains("horse"), ran.err());
    }

    @Test
    @DisplayName("names the cause, and no Java class, if a file is a directory")
    void unreadable() {
        for (Ran ran : new Ran[] {show(" --check --set auth.admin_file=" + directory), run("server --config certs")}) {
            assertEquals(ExitCode.USAGE, ran.exitCode());
            assertTrue(ran.err().contains("cannot be read") && !ran.err().contains("java."), ran.err());
        }
    }
}

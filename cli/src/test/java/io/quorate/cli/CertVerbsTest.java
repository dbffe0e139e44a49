/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.base.ExitCode;
import io.quorate.node.config.TlsConfig;
import io.quorate.node.config.TlsMode;
import io.quorate.node.protocol.tls.NodeTls;
import io.quorate.raft.log.NodeId;
import io.quorate.wire.tls.AlternativeNames;
import io.quorate.wire.tls.Identities;
import io.quorate.wire.tls.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("quorate cert")
class CertVerbsTest {
    @TempDir
    Path directory;

    private CliUnderTest.Ran cert(String arguments) {
        return new CliUnderTest(directory, Map.of()).run(("cert " + arguments).split(" "));
    }

    @BeforeEach
    void init() {
        assertEquals(0, cert("init shop").exitCode());
    }

    private CliUnderTest.Ran withContexts(String arguments) {
        Map<String, String> variables = Map.of(
                "QUORATE_CONTEXTS_FILE", directory.resolve("contexts.json").toString());
        return new CliUnderTest(directory, variables).run(arguments.split(" "));
    }

    @Test
    @DisplayName("prepares a whole cluster: private files for each node, and a context with the administrator's login")
    void cluster() throws IOException {
        CliUnderTest.Ran ran = withContexts("cert cluster mall log-1.example log-2.example:7401 --dir mall");

        assertEquals(0, ran.exitCode(), ran::toString);
        Path second = directory.resolve("mall/node-2");
        Path password = directory.resolve("mall/admin.password");
        assertTrue(AlternativeNames.covers(
                Pem.certificates(second.resolve("node-2.crt")).getFirst(), "log-2.example"));
        assertEquals("admin:" + Files.readString(password), Files.readString(second.resolve("admin")));
        assertFalse(Files.exists(second.resolve("ca.key")));
        for (Path secret : List.of(password, second.resolve("admin"))) {
            assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(secret)));
        }
        String contexts = withContexts("context list").out();
        assertTrue(
                contexts.matches("(?s).*mall\\s+yes\\s+log-1.example:7400,log-2.example:7401\\s.*user=admin.*"),
                contexts);
    }

    @ParameterizedTest
    @CsvSource({
        "other log-1.example, certs, an authority is never replaced",
        "mall log-1.example, new, the context mall exists",
        "other log-1.example 0.0.0.0, new, 0.0.0.0"
    })
    @DisplayName("prepares no cluster over an authority or a context, or with a wrong host, and then writes nothing")
    void noCluster(String arguments, String authority, String cause) {
        withContexts("cert cluster mall log-1.example --dir mall");

        CliUnderTest.Ran ran = withContexts("cert cluster " + arguments + " --dir " + authority);

        assertTrue(ran.exitCode() != 0 && ran.err().contains(cause), ran::toString);
        assertFalse(Files.exists(directory.resolve(authority).resolve("admin.password")));
        assertFalse(Files.exists(directory.resolve("new")));
    }

    @Test
    @DisplayName("gives a node all files that it needs, but not the authority's key")
    void node() {
        cert("node 2 --host log-2.example,192.0.2.2 --out n2 --valid-for 30d");

        Path out = directory.resolve("n2");
        TlsConfig files = new TlsConfig(
                TlsMode.REQUIRE,
                out.resolve("node-2.crt"),
                out.resolve("node-2.key"),
                out.resolve("ca.crt"),
                false,
                Optional.empty(),
                TlsConfig.ForClients.NONE);
        Instant expires = NodeTls.load(files, "shop", new NodeId(2))
                .material()
                .orElseThrow()
                .expires();
        assertEquals(29, Duration.between(Instant.now(), expires).toDays());
        assertFalse(Files.exists(out.resolve("ca.key")));
    }

    @Test
    @DisplayName("replaces a certificate only on request")
    void renewal() {
        Path file = directory.resolve("certs/user-ann.crt");
        cert("client ann");
        List<X509Certificate> first = Pem.certificates(file);
        assertEquals(Optional.of("ann"), Identities.userOf(first.get(0), "shop"));

        assertEquals(ExitCode.PRECONDITION, cert("client ann").exitCode());
        assertEquals(first, Pem.certificates(file));
        cert("client ann --replace");
        assertNotEquals(first, Pem.certificates(file));
    }

    @Test
    @DisplayName("keeps the hosts of a node at a renewal, and says which ones a new list leaves out")
    void hostsAtRenewal() throws CertificateParsingException {
        Path file = directory.resolve("certs/node-1.crt");
        cert("node 1 --host log-1.example,2001:db8::1");
        Set<List<?>> first = new LinkedHashSet<>(Pem.certificates(file).get(0).getSubjectAlternativeNames());

        assertEquals("", cert("node 1 --replace").err());
        assertEquals(first, new LinkedHashSet<>(Pem.certificates(file).get(0).getSubjectAlternativeNames()));
        assertEquals(
                first.size(),
                Pem.certificates(file).get(0).getSubjectAlternativeNames().size());

        assertEquals(
                "note: the new certificate no longer names log-1.example\n",
                cert("node 1 --replace --host LOG-2.example,2001:db8::1").err());
    }

    @Test
    @DisplayName("says how to get a user's certificate beside a company's authority, and a running node then trusts it")
    void foreignAuthority() throws IOException {
        cert("node 1");
        Path certs = directory.resolve("certs");
        TlsConfig files = new TlsConfig(
                TlsMode.REQUIRE,
                certs.resolve("node-1.crt"),
                certs.resolve("node-1.key"),
                certs.resolve("ca.crt"),
                false,
                Optional.empty(),
                TlsConfig.ForClients.NONE);
        NodeTls node = NodeTls.load(files, "shop", new NodeId(1));
        Path company = Files.createDirectory(directory.resolve("company"));
        Files.copy(files.certFile(), company.resolve("ca.crt"));
        Files.copy(files.keyFile(), company.resolve("ca.key"));

        String hint = cert("client admin --dir company").err();

        assertTrue(hint.contains("quorate cert init CLUSTER --dir NEW_DIR") && hint.contains("append"), hint);
        cert("init shop --dir rescue");
        Files.write(files.caFile(), Files.readAllBytes(directory.resolve("rescue/ca.crt")), StandardOpenOption.APPEND);
        cert("client admin --dir rescue");
        node.refresh(Instant.now());
        assertTrue(node.material()
                .orElseThrow()
                .trusts(Pem.certificates(directory.resolve("rescue/user-admin.crt"))
                        .toArray(X509Certificate[]::new)));
    }

    @ParameterizedTest
    @DisplayName("refuses a mistake by name")
    @CsvSource({
        "init shop, 5, never replaced",
        "init a:b --dir x, 2, 1 to 64 characters",
        "node 0, 2, 1 to 65535",
        "node 1 --host n1:7400, 2, without a port",
        "node 1 --dir x, 2, there is no authority",
        "client ../ann, 2, first a letter or digit",
        "client ann --valid-for 40000d, 2, 100 years"
    })
    void mistakes(String arguments, int exitCode, String words) {
        CliUnderTest.Ran ran = cert(arguments);

        assertEquals(exitCode, ran.exitCode());
        assertTrue(ran.err().contains(words), ran.err());
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.tls;

import static io.quorate.node.testing.Openssl.AUTHORITY;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.quorate.node.api.KafkaAddresses;
import io.quorate.node.api.KafkaListener;
import io.quorate.node.config.TlsConfig;
import io.quorate.node.config.TlsMode;
import io.quorate.node.protocol.port.Port;
import io.quorate.node.testing.Await;
import io.quorate.node.testing.HealthPort;
import io.quorate.node.testing.Openssl;
import io.quorate.raft.log.NodeId;
import io.quorate.wire.tls.Pem;
import io.quorate.wire.tls.TlsFileException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

@DisplayName("A node with certificates from a company's authority")
@Tag("tools")
class CompanyAuthorityTest {
    private static final String NODE = "subjectAltName=URI:urn:quorate:c:node:1,DNS:log-1.example";
    private static final String USER = "subjectAltName=URI:urn:quorate:c:user:ann";
    private static final String ONLY_SPIFFE = "nameConstraints=critical,permitted;URI:team.example";

    /** The certificate ends in the second in which it is issued. */
    private static final String EXPIRED = "-days 0";

    @TempDir
    static Path originals;

    @TempDir
    Path directory;

    private Openssl openssl;
    private Path authorities;
    private Path own;
    private boolean strict;

    @BeforeAll
    static void issue() {
        Openssl issuer = new Openssl(originals);
        issuer.issue("root", "root", AUTHORITY);
        issuer.issueWith("-days 50", "node", "root", NODE);
    }

    /** Many tests issue these certificates anew, so each gets its own copies. */
    @BeforeEach
    void copy() throws IOException {
        for (String file : List.of("root.crt", "root.key", "node.crt", "node.key")) {
            Files.copy(originals.resolve(file), directory.resolve(file));
        }
        openssl = new Openssl(directory);
        authorities = openssl.bundle("authorities", "root");
        own = openssl.bundle("own", "node");
    }

    @Test
    @DisplayName("reports a reload that fails at a constraint on URIs, and names that cause at a start too")
    void uriConstraint() {
        NodeTls tls = load();
        openssl.issue("team", "root", AUTHORITY, ONLY_SPIFFE);
        openssl.issue("node", "team", NODE);
        openssl.bundle("own", "node", "team");

        tls.refresh(Instant.now());
        tls.refresh(Instant.now());

        assertSays("\"CN=team\" has a constraint on URIs, which no URN can pass", tls.reloadProblem());
        assertEquals(tls.reloadProblem(), refusal());
    }

    @Test
    @DisplayName("refuses a user whose intermediate certificate has a constraint on URIs, without a bug")
    void uriConstraintOfUser() {
        openssl.issue("team", "root", AUTHORITY, ONLY_SPIFFE);
        openssl.issue("ann", "team", USER);

        assertFalse(trusts(load(), "ann", "team"));
    }

    @Test
    @DisplayName("counts the end of its authority as its own, unless the file also has the renewed one")
    void endOfAuthority() {
        X509Certificate renewed = openssl.chain("root")[0];
        openssl.issueWith("-days 2", "root", "root", AUTHORITY);
        X509Certificate ending = openssl.chain("root")[0];

        Pem.write(authorities, List.of(ending));
        assertEquals(endOf("root"), load().material().orElseThrow().expires());
        Pem.write(authorities, List.of(ending, renewed));
        assertEquals(endOf("node"), load().material().orElseThrow().expires());
    }

    @Test
    @DisplayName("refuses the users of an expired authority, but not the nodes that have yet to leave it")
    void expiredAuthority() {
        openssl.issueWith(EXPIRED, "old", "old", AUTHORITY);
        openssl.issue("ann", "old", USER);
        openssl.issue("peer", "old", "subjectAltName=URI:urn:quorate:c:node:2");
        openssl.bundle("authorities", "root", "old");

        NodeTls tls = load();

        assertFalse(trusts(tls, "ann"));
        assertTrue(trusts(tls, "peer"));
    }

    @Test
    @DisplayName("refuses the users of an authority from the moment at which it expires")
    void authorityExpires() {
        openssl.issueWith("-days 2", "old", "old", AUTHORITY);
        openssl.issue("ann", "old", USER);
        openssl.bundle("authorities", "root", "old");
        NodeTls tls = load();
        assertTrue(trusts(tls, "ann"));

        tls.refresh(endOf("old").plusSeconds(1));

        assertFalse(trusts(tls, "ann"));
    }

    @ParameterizedTest(name = "{0} and {1}")
    @DisplayName("holds users to the name constraints of their authority, as OpenSSL does:")
    @CsvSource({
        "permitted;DNS:.team.example, DNS:shop.corp.example, false",
        "permitted;DNS:.team.example, DNS:Shop.Team.example, true",
        "permitted;DNS:.team.example, DNS:team.example, false",
        "permitted;DNS:team.example, 'DNS:team.example,DNS:a.team.example,email:a@corp.example', true",
        "permitted;DNS:team.example, 'DNS:a.team.example,DNS:steam.example', false",
        "excluded;DNS:corp.example, DNS:shop.corp.example, false",
        "permitted;email:team.example, email:ann@team.example, true",
        "permitted;email:team.example, email:ann@sub.team.example, false",
        "permitted;email:ann@team.example, email:joann@team.example, false",
        "permitted;URI:team.example, URI:spiffe://team.example/shop, true",
        "permitted;URI:.example, URI:spiffe://corp.test/a.example, false",
        "excluded;URI:corp.example, URI:urn:quorate:c:user:admin, false",
        "permitted;IP:192.0.2.0/255.255.255.0, IP:192.0.2.7, true",
        "permitted;IP:192.0.2.0/255.255.255.0, IP:192.0.3.7, false",
        "'permitted;dirName:name\n[name]\nCN=ann', DNS:a.example, true",
        "'permitted;dirName:name\n[name]\nO=Team', DNS:a.example, false"
    })
    void nameConstraints(String constraint, String names, boolean allowed) {
        openssl.issue("team", "team", AUTHORITY, "nameConstraints=critical," + constraint);
        openssl.issue("ann", "team", "subjectAltName=" + names);
        openssl.bundle("authorities", "root", "team");

        assertEquals(allowed, openssl.verifies("ann", authorities));
        assertEquals(allowed, trusts(load(), "ann"));
    }

    @Test
    @DisplayName("holds users to the constraints of a root above their authority, and to its length of path")
    void limitsFromAbove() {
        openssl.issue("team", "team", AUTHORITY + ",pathlen:1", "nameConstraints=permitted;DNS:team.example");
        openssl.issue("issuing", "team", AUTHORITY);
        openssl.issue("deeper", "issuing", AUTHORITY);
        openssl.issue("inside", "issuing", "subjectAltName=DNS:a.team.example");
        openssl.issue("outside", "issuing", "subjectAltName=DNS:a.corp.example");
        openssl.issue("deep", "deeper", "subjectAltName=DNS:a.team.example");
        openssl.bundle("authorities", "root", "team", "issuing");

        NodeTls tls = load();

        assertTrue(trusts(tls, "inside", "issuing"));
        assertFalse(trusts(tls, "outside"));
        assertFalse(trusts(tls, "deep", "deeper"));
    }

    @Test
    @DisplayName("warns of a users' authority from 14 days before its end")
    void noticeOfAuthority() {
        openssl.issueWith("-days 20", "old", "old", AUTHORITY);
        openssl.bundle("authorities", "root", "old");
        NodeTls tls = load();
        assertEquals("", warnings(tls));

        tls.refresh(endOf("old").minus(Duration.ofDays(13)));

        assertSays("\"CN=old\" in tls.ca_file ends at " + endOf("old"), warnings(tls));
        assertSays("remove it once no node or user has a certificate from it", warnings(tls));
    }

    @Test
    @DisplayName("names each listener with TLS whose host the certificate lacks")
    void hostsOfListeners() {
        KafkaAddresses kafka = KafkaAddresses.of(
                "usual.example:9092",
                List.of(
                        new KafkaListener("same", KafkaListener.Protocol.SSL, "log-1.example:9093"),
                        new KafkaListener("outer", KafkaListener.Protocol.SASL_SSL, "far.example:443"),
                        new KafkaListener("inner", KafkaListener.Protocol.SASL_PLAINTEXT, "n1:9092")));

        List<String> warnings = load().warnings("log-1.example:7400", kafka);

        assertEquals(2, warnings.size(), warnings::toString);
        assertSays("does not name usual.example, the host of kafka.advertise", warnings.get(0));
        assertSays("far.example, the host of the advertised address of outer in kafka.listeners", warnings.get(1));
    }

    @Test
    @DisplayName("advises to name the present hosts beside a missing one, because --host replaces them")
    void missingHost() {
        assertSays(
                "with that host and its present ones (quorate cert node ID --replace --host HOST,PRESENT_HOSTS)",
                String.join("\n", load().warnings("log-2.example:7400", KafkaAddresses.NONE)));
    }

    @Test
    @DisplayName("starts and keeps its users if its own authority has expired, unless it is strict")
    void ownAuthorityExpired() {
        openssl.issue("ann", "root", USER);
        openssl.issueWith(EXPIRED, "root", "root", AUTHORITY);
        openssl.bundle("authorities", "root");

        NodeTls tls = load();

        assertTrue(trusts(tls, "ann"));
        assertTrue(tls.material().orElseThrow().endsWithAuthority());
        assertSays("the authority \"CN=root\" is valid only from", warnings(tls));
        strict = true;
        assertSays("tls.strict: the authority \"CN=root\" is valid only from", refusal());
    }

    @Test
    @DisplayName(
            "starts with a warning outside the constraints of its own authority, but lets no user in by such a name")
    void ownAuthorityConstrained() {
        openssl.issue("root", "root", AUTHORITY, "nameConstraints=permitted;DNS:team.example");
        openssl.issue("ann", "root", USER + ",DNS:laptop.example");
        openssl.issue("shop", "root", "subjectAltName=DNS:shop.corp.example");
        openssl.bundle("authorities", "root");

        NodeTls tls = load();

        assertSays("name constraints that forbid log-1.example", warnings(tls));
        assertTrue(trusts(tls, "ann"));
        assertFalse(trusts(tls, "shop"));
    }

    @ParameterizedTest(name = "{2}")
    @DisplayName("warns of a weak certificate of its own, which OpenSSL refuses, and refuses it if it is strict:")
    @CsvSource({
        "-algorithm RSA -pkeyopt rsa_keygen_bits:1024, -sha256, an RSA key of 1024 bits",
        "-algorithm EC -pkeyopt ec_paramgen_curve:P-384, -sha1, is signed with SHA1withECDSA"
    })
    void weakNode(String key, String digest, String flaw) {
        openssl.key("node", key);
        openssl.issueWith("-days 50 " + digest, "node", "root", NODE);
        openssl.bundle("own", "node");

        assertFalse(openssl.verifies("node", authorities));
        assertSays(flaw, warnings(load()));
        strict = true;
        assertSays(flaw, refusal());
    }

    @ParameterizedTest(name = "{1}")
    @DisplayName(
            "warns for an hour of a user's key that is weak or does not work on all ports, or refuses it if strict:")
    @CsvSource({
        "-algorithm RSA -pkeyopt rsa_keygen_bits:1024, an RSA key of 1024 bits",
        "-algorithm ed25519, only P-256",
        "-algorithm EC -pkeyopt ec_paramgen_curve:P-521, a key of the type P-521"
    })
    void weakUser(String key, String flaw) {
        openssl.key("ann", key);
        openssl.issue("ann", "root", USER);
        openssl.issue("bob", "root", USER);
        NodeTls tls = load();

        assertTrue(trusts(tls, "ann"));
        assertSays(flaw, warnings(tls));
        tls.refresh(Instant.now().plus(Duration.ofMinutes(61)));
        assertEquals("", warnings(tls));

        strict = true;
        assertFalse(trusts(load(), "ann"));
        assertTrue(trusts(load(), "bob"));
    }

    @Test
    @DisplayName("shows an intermediate certificate that only its file of authorities has")
    void intermediateAmongAuthorities() throws Exception {
        openssl.issue("issuing", "root", AUTHORITY);
        openssl.issue("node", "issuing", NODE);
        openssl.bundle("own", "node");
        openssl.bundle("authorities", "root", "issuing");

        try (HealthPort server = new HealthPort()) {
            int port = server.open(Port.forClients(load(), server.loop, server.worker, 10));

            assertTrue(openssl.connects(port, "root"));
        }
    }

    @Test
    @DisplayName("logs the refusal of a user's certificate that BoringSSL can read and Java cannot")
    void unreadableCertificate() throws Exception {
        openssl.issue("ann", "root", "subjectAltName=critical,URI:without-scheme");
        Logger logger = (Logger) LoggerFactory.getLogger(Port.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        logger.setLevel(Level.WARN);

        try (HealthPort server = new HealthPort()) {
            Port port = Port.forClients(load(), server.loop, server.worker, 10);
            openssl.showUntilClosed(server.open(port), "ann");
            Await.until("the refusal", () -> server.onLoop(port::failedHandshakes) == 1);

            String lines = server.onLoop(log.list::toString);
            assertTrue(lines.contains("its certificate is refused: Java cannot check it"), lines);
        } finally {
            logger.setLevel(null);
            logger.detachAppender(log);
        }
    }

    @Test
    @DisplayName("takes the renewed intermediate certificate from a file that also has the expired one")
    void renewedIntermediate() {
        openssl.issueWith(EXPIRED, "issuing", "root", AUTHORITY);
        X509Certificate expired = openssl.chain("issuing")[0];
        openssl.issue("issuing", "root", AUTHORITY);
        openssl.issueWith("-days 50", "node", "issuing", NODE);

        Pem.write(own, List.of(openssl.chain("node")[0], expired, openssl.chain("issuing")[0]));
        assertEquals(endOf("node"), load().material().orElseThrow().expires());
        Pem.write(own, List.of(openssl.chain("node")[0], expired));
        assertSays("holds the certificate of the authority \"CN=issuing\", which is valid only from", refusal());
    }

    @ParameterizedTest(name = "{1}")
    @DisplayName("names the cause if its own certificate is unfit:")
    @CsvSource({
        "'" + NODE + ",URI:urn:quorate:c:node:2', a certificate may name only one node or user",
        "'" + NODE + "\nextendedKeyUsage=serverAuth', lacks clientAuth in its extended key usage",
        "'" + NODE + "\nextendedKeyUsage=clientAuth', lacks serverAuth in its extended key usage",
        "'" + NODE + "\nkeyUsage=keyAgreement', lacks digitalSignature in its key usage"
    })
    void unfit(String extensions, String cause) {
        openssl.issue("node", "root", extensions);
        openssl.bundle("own", "node");

        assertSays(cause, refusal());
    }

    @Test
    @DisplayName("names the issuer that its files lack, that has another key there, or that is no authority")
    void brokenChain() {
        openssl.issue("issuing", "root", AUTHORITY);
        openssl.issue("node", "issuing", NODE);
        openssl.bundle("own", "node");
        assertSays("neither file has its issuer \"CN=issuing\"", refusal());

        openssl.issue("issuing", "root", "basicConstraints=CA:false");
        openssl.bundle("own", "node", "issuing");
        assertSays("\"CN=issuing\" is not marked as an authority", refusal());

        openssl.issue("node", "root", NODE);
        openssl.bundle("own", "node");
        openssl.key("root", "-algorithm EC -pkeyopt ec_paramgen_curve:P-384");
        openssl.issue("root", "root", AUTHORITY);
        openssl.bundle("authorities", "root");
        assertSays("\"CN=root\" there has another key", refusal());
    }

    @Test
    @DisplayName("takes no node from an authority of clients, even if the root of the nodes has issued that authority")
    void authorityOfClientsBelowRoot() {
        openssl.issue("staff", "root", AUTHORITY);
        openssl.issue("intruder", "staff", NODE);
        TlsConfig.ForClients clients = new TlsConfig.ForClients(
                Optional.empty(), Optional.empty(), Optional.of(openssl.bundle("users", "staff")), Optional.empty());
        Supplier<TlsMaterial> separate = () -> NodeTls.load(
                        new TlsConfig(
                                TlsMode.REQUIRE,
                                own,
                                directory.resolve("node.key"),
                                authorities,
                                false,
                                Optional.empty(),
                                clients),
                        "c",
                        new NodeId(1))
                .material()
                .orElseThrow();

        assertTrue(load().material().orElseThrow().trustsPeer(openssl.chain("intruder", "staff")));
        assertFalse(separate.get().trustsPeer(openssl.chain("intruder", "staff")));
        assertFalse(separate.get().trustsPeer(openssl.chain("intruder", "root", "staff")));
        assertTrue(separate.get().trustsPeer(openssl.chain("node")));

        openssl.issue("node", "staff", NODE);
        openssl.bundle("own", "node", "staff");
        assertSays(
                "which issues no nodes",
                assertThrows(TlsFileException.class, separate::get).getMessage());
    }

    private NodeTls load() {
        return NodeTls.load(
                new TlsConfig(
                        TlsMode.REQUIRE,
                        own,
                        directory.resolve("node.key"),
                        authorities,
                        strict,
                        Optional.empty(),
                        TlsConfig.ForClients.NONE),
                "c",
                new NodeId(1));
    }

    private static String warnings(NodeTls tls) {
        return String.join("\n", tls.warnings("log-1.example:7400", KafkaAddresses.NONE));
    }

    private String refusal() {
        return assertThrows(TlsFileException.class, this::load).getMessage();
    }

    private boolean trusts(NodeTls tls, String... chain) {
        return tls.material().orElseThrow().trusts(openssl.chain(chain));
    }

    private Instant endOf(String name) {
        return openssl.chain(name)[0].getNotAfter().toInstant();
    }

    private static void assertSays(String words, String message) {
        assertTrue(message.contains(words) && !message.contains("Exception"), message);
    }
}

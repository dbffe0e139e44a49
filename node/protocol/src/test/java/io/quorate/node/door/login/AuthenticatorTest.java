/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.door.login;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.quorate.node.cluster.security.AccessChange;
import io.quorate.node.cluster.security.Password;
import io.quorate.node.cluster.security.Scram;
import io.quorate.node.cluster.security.Token;
import io.quorate.node.protocol.rpc.access.LoginHeaders;
import io.quorate.node.protocol.rpc.access.TrustedOrigin;
import io.quorate.node.testing.FakeSecurity;
import io.quorate.node.testing.TimedLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("The check of credentials")
class AuthenticatorTest {
    private static final long ISSUED_MILLIS = 5_000;
    private static final String PASSWORD = "pässword: with a colon";
    private static final String HOME = "192.0.2.1";
    private static final String SLOWED = "too many wrong passwords";
    private static final String WRONG = "wrong password";

    private final TimedLoop loop = new TimedLoop();
    private final FakeSecurity security = new FakeSecurity(loop);
    private final Random random = new Random(1);
    private final List<Runnable> hashed = new ArrayList<>();
    private final Authenticator authenticator = new Authenticator(
            "ours",
            false,
            security,
            loop,
            task -> {
                hashed.add(task);
                loop.execute(task);
            },
            random::nextBytes);
    private int lastPort = 1_000;

    @BeforeEach
    void createUsers() {
        createUser("ann");
        createUser("ben");
    }

    @Test
    @DisplayName("hashes a password once on the worker, for calls at the same time and for later ones")
    void hashesOnce() {
        List<Identity> answers = new ArrayList<>();
        for (int call = 0; call < 500; call++) {
            authenticator.identify(new Credentials.Password("ann", PASSWORD), from(HOME), answers::add);
        }
        assertEquals(List.of(), answers);
        loop.runAll();
        authenticator.identify(new Credentials.Password("ann", PASSWORD), from(HOME), answers::add);

        assertEquals(
                Collections.nCopies(501, "ann"),
                answers.stream().map(this::outcome).toList());
        assertEquals(1, hashed.size());
    }

    @Test
    @DisplayName("forgets a password when it is replaced, and takes the new one before this node has heard of it")
    void passwordChanges() {
        assertEquals("ann", login("ann", PASSWORD, from(HOME)));
        assertEquals(WRONG, login("ann", "the new one", from(HOME)));

        security.delay(new AccessChange.SetPassword("ann", scram("the new one"), false));

        assertEquals("ann", login("ann", "the new one", from(HOME)));
        assertEquals(WRONG, login("ann", PASSWORD, from(HOME)));
    }

    @Test
    @DisplayName("treats an unknown user like a wrong password, and keeps its name out of the audit log")
    void unknownUser() {
        Stranger unknown = (Stranger) identify(basic("nobody", PASSWORD), from(HOME));
        Stranger wrong = (Stranger) identify(basic("ann", ""), from(HOME));

        assertEquals(wrong.refusal(), unknown.refusal());
        assertEquals(List.of("ann", ""), List.of(wrong.user(), unknown.user()));
        assertEquals(2, hashed.size());
    }

    @Test
    @DisplayName("slows ten wrong passwords to one per second, but not other users, addresses or logged-in connections")
    void slowsOneUser() {
        Origin loggedIn = from(HOME);
        login("ann", PASSWORD, loggedIn);

        mistype("ann", HOME);

        assertEquals(SLOWED, login("ann", "another", from(HOME)));
        assertEquals(SLOWED, login("ann", PASSWORD, from(HOME)), "the answer would confirm a guess");
        assertEquals("ann", login("ann", PASSWORD, loggedIn));
        assertEquals("ann", login("ann", PASSWORD, from("192.0.2.2")));
        assertEquals("ben", login("ben", PASSWORD, from(HOME)));
        loop.pass(Duration.ofSeconds(1));
        assertEquals("ann", login("ann", PASSWORD, from(HOME)));
        assertEquals(WRONG, login("ann", "another", loggedIn));
        assertEquals(SLOWED, login("ann", PASSWORD, loggedIn));
    }

    @Test
    @DisplayName("slows an address after a hundred wrong passwords, and counts an IPv6 network as one address")
    void slowsOneAddress() {
        String network = "2001:db8:0:1:0:0:0:";
        login("ann", PASSWORD, from(network + "a"));

        for (int user = 0; user < Guesses.PER_ADDRESS / Guesses.PER_USER; user++) {
            createUser("user" + user);
            mistype("user" + user, network + user);
        }

        assertEquals(SLOWED, login("ben", PASSWORD, from(network + "b")));
        assertEquals("ann", login("ann", PASSWORD, from(network + "a")));
        assertEquals("ben", login("ben", PASSWORD, from("2001:db8:0:2:0:0:0:1")));
    }

    @Test
    @DisplayName("counts and hashes an outdated password once, however often a client sends it")
    void outdatedClient() {
        for (int call = 0; call < 200; call++) {
            createUser("unrelated" + call);
            assertEquals(WRONG, login("ann", "outdated", from(HOME)));
        }

        assertEquals(1, hashed.size());
        assertEquals("ann", login("ann", PASSWORD, from(HOME)));
    }

    @Test
    @DisplayName("gives one address only its share of the queue, and asks it to try again")
    void boundedQueue() {
        List<Identity> answers = new ArrayList<>();
        for (int user = 0; user <= WaitingLogins.MAX_PASSWORDS_PER_ADDRESS; user++) {
            createUser("user" + user);
            authenticator.identify(new Credentials.Password("user" + user, PASSWORD), from(HOME), answers::add);
        }

        assertEquals(List.of(WaitingLogins.OVERLOADED), answers);
        assertEquals("ann", login("ann", PASSWORD, from("192.0.2.2")));
        assertEquals("ann", login("ann", PASSWORD, from(HOME)));
    }

    @Test
    @DisplayName("takes a token with the right secret until it expires")
    void tokens() {
        String text = Token.newText(random::nextBytes);
        Token token = Token.of(text, "ann", 0, security.nowMillis + 1, "");
        security.delay(new AccessChange.CreateToken(token));

        Identity login = identify(headers("bEARER  " + text), from(HOME));

        assertEquals("ann", outcome(login));
        assertEquals(
                "unknown or revoked token",
                outcome(identify(headers("Bearer qrt_" + token.id() + "_" + "0".repeat(64)), from(HOME))));
        security.nowMillis++;
        assertEquals("token " + token.id() + " has expired", outcome(login));
        assertInstanceOf(Stranger.class, identify(headers("Bearer " + text), from(HOME)));
    }

    @Test
    @DisplayName("refuses plain text and malformed headers by name, even beside a valid certificate")
    void malformed() {
        assertEquals(
                Stranger.IN_PLAIN_TEXT, identify(basic("ann", PASSWORD), new Origin(HOME, 1, false, Optional.empty())));
        for (String header :
                List.of("", "Basic", "Basic !", "Basic YW5u", "Basic YW5uOuQ=", "Digest YTpi", "Bearer a b")) {
            assertEquals(Stranger.MALFORMED, identify(headers(header), certified("dns:ann.example")), header);
        }
        Metadata twice = basic("ann", PASSWORD);
        twice.merge(basic("ben", PASSWORD));
        assertEquals(Stranger.MALFORMED, identify(twice, from(HOME)));
    }

    @Test
    @DisplayName("takes a certificate only if it identifies exactly one user")
    void certificates() {
        String urn = "uri:urn:quorate:ours:user:ann";
        assertEquals("ann", outcome(identify(new Metadata(), certified(urn, "dns:ben.example"))));
        assertEquals("ann", outcome(identify(new Metadata(), certified("dns:x", "dns:ANN.example"))));
        for (Origin other : List.of(
                certified(),
                certified(urn, "uri:urn:quorate:ours:user:ben"),
                certified("dns:ann.example", "dns:ben.example"),
                certified("dns:ann.example", "uri:urn:quorate:ours:node:1"),
                certified("uri:urn:quorate:theirs:user:ann"))) {
            assertInstanceOf(Stranger.class, identify(new Metadata(), other), other.toString());
        }
    }

    @ParameterizedTest(name = "{0}, {1}")
    @CsvSource(
            delimiter = '|',
            value = {
                // subject     | SANs                             | user               | with common names
                "CN=ann,O=Acme | dns:other.example                | dn:CN=ann,O=Acme   | ann",
                "CN=ann,O=Acme | dns:ben.example                  | ben                | ben",
                "CN=ann,O=Acme | dns:ann.example dns:ben.example  |                    |",
                "CN=ann,O=Acme | uri:urn:quorate:ours:user:nobody |                    |",
                "CN=ann,O=Acme | uri:urn:quorate:ours:node:1      |                    |",
                "CN=ann,O=ACME | dns:other.example                |                    | ann",
                "CN=ann,CN=ben | dns:other.example                | dn:CN=ann,CN=ben   | dn:CN=ann,CN=ben",
                "CN=ann\\,x    | dns:other.example                |                    |",
                "O=CN\\=ann    | dns:other.example                |                    |"
            })
    @DisplayName("takes the subject of a certificate only if its SANs name nobody:")
    void subjects(String subject, String sans, @Nullable String user, @Nullable String byCommonName) {
        for (String name : List.of("dn:CN=ann,O=Acme", "dn:CN=ann,CN=ben")) {
            security.apply(new AccessChange.CreateUser(name, false, Optional.empty(), List.of()));
        }
        ClientCertificate shown =
                issuedTo(subject, sans.split(" ")).certificate().orElseThrow();

        assertEquals(
                Optional.ofNullable(user),
                shown.loginTo("ours", security.state(), false).map(Login::user));
        assertEquals(
                Optional.ofNullable(byCommonName),
                shown.loginTo("ours", security.state(), true).map(Login::user));
    }

    @Test
    @DisplayName("lets only a limited amount of memory wait for news from the metadata leader")
    void boundedRecheck() {
        RecheckWhenCurrent look = new RecheckWhenCurrent(security);
        List<String> answered = new ArrayList<>();

        look.check(() -> "large", result -> false, 32 << 20, answered::add);
        look.check(() -> "beyond the limit", result -> false, 0, answered::add);
        loop.runAll();
        look.check(() -> "waits again", result -> false, 0, answered::add);

        assertEquals(List.of("beyond the limit", "large"), answered);
    }

    @Test
    @DisplayName("does not pass a login on to a new user with the same name")
    void recreatedUser() {
        Identity login = identify(new Metadata(), certified("dns:ann.example"));

        security.apply(new AccessChange.DeleteUser("ann"));
        createUser("ann");

        assertEquals("the user was deleted", outcome(login));
    }

    @ParameterizedTest
    @CsvSource({"-1, ann", "1, the certificate is older than the deletion of its user; issue a new one"})
    @DisplayName("takes a certificate for a new user with an old name only if it was issued after the deletion")
    void certificateOfDeletedUser(long deletedAfterMillis, String expected) {
        security.apply(new AccessChange.DeleteUser("ann", ISSUED_MILLIS + deletedAfterMillis));
        createUser("ann");

        for (String san : List.of("dns:ann.example", "uri:urn:quorate:ours:user:ann")) {
            assertEquals(expected, outcome(identify(new Metadata(), certified(san))));
        }
    }

    @Test
    @DisplayName("refuses the certificate of a deleted user whose SAN has been given to another one")
    void sanOfDeletedUser() {
        security.apply(new AccessChange.DeleteUser("ann", ISSUED_MILLIS + 1));
        security.apply(new AccessChange.CreateUser("heir", false, Optional.empty(), List.of("dns:ann.example")));

        assertTrue(
                outcome(identify(new Metadata(), certified("dns:ANN.example"))).contains("older than the deletion"));
    }

    @Test
    @DisplayName("believes the origin of a request only if its own process vouches for it")
    void trustedOrigin() {
        TrustedOrigin own = new TrustedOrigin(random::nextBytes);
        Origin origin = issuedTo("CN=Zoë 100% a\\+b", "dns:ann.example", "email:ann@example.org");
        Metadata headers = new Metadata();
        own.vouch(headers, origin);

        assertEquals(origin, own.originOf(headers, Attributes.EMPTY));
        assertEquals(Origin.of(null, null), new TrustedOrigin(random::nextBytes).originOf(headers, Attributes.EMPTY));
    }

    /** With two cheap passwords, a wrong one costs no real hash. */
    private void createUser(String name) {
        security.apply(new AccessChange.CreateUser(
                name, false, Optional.of(scram(PASSWORD)), List.of("dns:" + name + ".example")));
        security.apply(new AccessChange.SetPassword(name, scram("a second one"), true));
    }

    private Password scram(String password) {
        byte[] salt = new byte[Scram.SALT_BYTES];
        random.nextBytes(salt);
        return Password.of(Scram.derive(Scram.Hash.SHA_256, password, salt, 1));
    }

    private void mistype(String user, String address) {
        for (int guess = 0; guess < Guesses.PER_USER; guess++) {
            assertEquals(WRONG, login(user, "wrong " + guess, from(address)));
        }
    }

    private Origin from(String address) {
        return new Origin(address, ++lastPort, true, Optional.empty());
    }

    private static Origin certified(String... sans) {
        return issuedTo("", sans);
    }

    private static Origin issuedTo(String subject, String... sans) {
        return new Origin(
                HOME,
                1,
                true,
                Optional.of(new ClientCertificate(List.of(sans), subject, ISSUED_MILLIS, Long.MAX_VALUE, "0A")));
    }

    private static Metadata basic(String user, String password) {
        return headers("Basic " + Base64.getEncoder().encodeToString((user + ":" + password).getBytes(UTF_8)));
    }

    private static Metadata headers(String authorization) {
        Metadata headers = new Metadata();
        headers.put(LoginHeaders.AUTHORIZATION, authorization);
        return headers;
    }

    private String login(String user, String password, Origin origin) {
        return outcome(identify(basic(user, password), origin));
    }

    private Identity identify(Metadata headers, Origin origin) {
        List<Identity> answers = new ArrayList<>();
        authenticator.identify(LoginHeaders.credentialsOf(headers), origin, answers::add);
        loop.runAll();
        assertEquals(1, answers.size());
        return answers.get(0);
    }

    /** The user, or the cause of the failure. */
    private String outcome(Identity identity) {
        return identity.whyInvalid(security).map(Stranger::cause).orElseGet(() -> ((Login) identity).user());
    }
}

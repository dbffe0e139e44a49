/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.oracle;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.kafka.common.message.ApiMessageType.SASL_AUTHENTICATE;
import static org.apache.kafka.common.message.ApiMessageType.SASL_HANDSHAKE;

import java.util.List;
import java.util.Set;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialDeletion;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData.UserName;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;

/** Sets, removes and lists passwords, and logs in with them. */
final class Logins implements Story {
    @Override
    public void play(Trial trial) {
        Twin admin = trial.connect();
        Scram set = usual(trial);
        alter(trial, admin, List.of(set.upsertion()), List.of());
        trial.shuffle(
                () -> describe(trial, admin),
                () -> set.logIn(trial.connectWithoutLogin(), trial.version(SASL_AUTHENTICATE)),
                () -> trial.connectWithoutLogin()
                        .ask(
                                trial.version(SASL_HANDSHAKE),
                                new SaslHandshakeRequestData()
                                        .setMechanism(trial.oneOf(
                                                "PLAIN", "SCRAM-SHA-512", "OAUTHBEARER", "GSSAPI", "plain", "")),
                                SaslHandshakeResponseData.class));
        if (trial.oneIn(3)) {
            alter(trial, admin, List.of(odd(trial)), List.of());
        } else {
            alter(
                    trial,
                    admin,
                    trial.some(() -> usual(trial).upsertion()),
                    trial.oneIn(2) ? List.of() : trial.some(() -> usual(trial).deletion()));
        }
        describe(trial, admin);
        if (trial.oneIn(2)) {
            usual(trial).logIn(trial.connectWithoutLogin(), trial.version(SASL_AUTHENTICATE));
        } else {
            logInOddly(trial, trial.connectWithoutLogin());
        }
    }

    private static Scram usual(Trial trial) {
        return new Scram(
                trial.name(trial.oneOf("ann", "ann", "bob")),
                trial.oneOf(ScramMechanism.values()),
                trial.oneOf("secret", "secret", "other"));
    }

    private static ScramCredentialUpsertion odd(Trial trial) {
        ScramCredentialUpsertion usual = usual(trial).upsertion();
        return switch (trial.random.nextInt(3)) {
            case 0 -> usual.setName(trial.oneOf("", "Ann", "ann@example.com", "a b", "*", "größe", "x".repeat(300)));
            case 1 -> usual.setIterations(trial.oneOf(-1, 0, 4_095, 16_384, 16_385));
            default -> usual.setMechanism(trial.oneOf(0, 3).byteValue());
        };
    }

    private static void alter(
            Trial trial, Twin admin, List<ScramCredentialUpsertion> set, List<ScramCredentialDeletion> removed) {
        set.forEach(one -> trial.undoWith(new AlterUserScramCredentialsRequestData()
                .setDeletions(List.of(
                        new ScramCredentialDeletion().setName(one.name()).setMechanism(one.mechanism())))));
        admin.ask(
                0,
                new AlterUserScramCredentialsRequestData().setUpsertions(set).setDeletions(removed),
                AlterUserScramCredentialsResponseData.class);
    }

    private static void describe(Trial trial, Twin admin) {
        List<UserName> users = trial.some(() -> new UserName()
                .setName(
                        trial.oneIn(5)
                                ? trial.oneOf("", "nobody")
                                : usual(trial).user()));
        admin.ask(
                0,
                new DescribeUserScramCredentialsRequestData().setUsers(trial.oneIn(4) ? null : users),
                DescribeUserScramCredentialsResponseData.class);
    }

    /** The mistakes of a client that is set up wrongly. */
    private static void logInOddly(Trial trial, Twin client) {
        if (!trial.oneIn(4)) {
            client.ask(
                    1,
                    new SaslHandshakeRequestData().setMechanism(trial.oneOf("PLAIN", "SCRAM-SHA-256")),
                    SaslHandshakeResponseData.class);
        }
        switch (trial.random.nextInt(4)) {
            case 0 ->
                client.ask(1, new SaslHandshakeRequestData().setMechanism("PLAIN"), SaslHandshakeResponseData.class);
            case 1 -> client.ask(12, new MetadataRequestData(), MetadataResponseData.class);
            default ->
                client.ask(
                        trial.version(SASL_AUTHENTICATE),
                        Scram.message(trial.oneOf("", "hello", "\0nobody\0secret", "\0\0")),
                        SaslAuthenticateResponseData.class);
        }
    }

    @Override
    public Set<String> opaque() {
        return Set.of("SaslAuthenticate authBytes");
    }

    @Override
    public List<Accepted> accepted() {
        return List.of(
                Accepted.effect(
                        "names of users",
                        d -> d.kafka().equals("NONE") && d.message().contains("a user name is")),
                Accepted.effect(
                        "a user twice in a request about passwords or quotas",
                        d -> d.api().endsWith("UserScramCredentials")
                                && d.kafka().equals("DUPLICATE_RESOURCE")),
                Accepted.effect(
                        "SCRAM for an unknown user",
                        d -> d.request() instanceof SaslAuthenticateRequestData asked
                                && new String(asked.authBytes(), UTF_8).startsWith("n,,")
                                && d.is("SASL_AUTHENTICATION_FAILED", "NONE")),
                Accepted.answer(
                        "the fields beside an error or a missing group: mechanisms, start of the log, users and authorized operations",
                        d -> d.at("SaslHandshake mechanisms") && d.error().equals("ILLEGAL_SASL_STATE")),
                // These come out of the order of a login. Both sides close the connection, but only one answers first.
                Accepted.effect(
                        "a request out of the order of a login",
                        d -> d.api().equals("SaslAuthenticate")
                                && d.kafka().equals(Difference.CLOSED)
                                && d.quorate().contains("ILLEGAL_SASL_STATE")),
                Accepted.effect(
                        "a request out of the order of a login",
                        d -> d.api().equals("Metadata")
                                && d.quorate().equals(Difference.CLOSED)
                                && d.kafka().contains("brokers={}")));
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.apps;

import io.quorate.live.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/** A real Kafka as the source of a link. The test's own clients use {@link #address}, and may do everything. */
public final class SourceKafka implements AutoCloseable {
    public static final String USER = "link";

    private static final String PASSWORD = "a \"b\" \\c; ü";

    public enum Option {
        /** The link logs in as {@link #USER}. */
        SCRAM,
        /** That user has only the rights that {@link #allow} gives it. */
        ACLS
    }

    private final KafkaBroker broker;
    private final boolean hasLogin;
    private final Admin admin;

    /** Returns when the broker serves. */
    public SourceKafka(Path directory, Set<Option> options, String... settings) throws IOException {
        this(KafkaBroker.Release.V4_4, directory, options, settings);
    }

    SourceKafka(KafkaBroker.Release release, Path directory, Set<Option> options, String... settings)
            throws IOException {
        List<String> lines = new ArrayList<>(List.of(settings));
        if (options.contains(Option.ACLS)) {
            lines.add("authorizer.class.name="
                    + (release == KafkaBroker.Release.V2_8
                            ? "kafka.security.authorizer.AclAuthorizer"
                            : "org.apache.kafka.metadata.authorizer.StandardAuthorizer"));
            lines.add("super.users=User:ANONYMOUS");
        }
        hasLogin = !options.isEmpty();
        broker = new KafkaBroker(release, directory, lines.toArray(String[]::new));
        admin = Admin.create(Map.of("bootstrap.servers", broker.address(), "enable.metrics.push", false));
        try {
            broker.awaitListening();
            Await.until("Kafka has the link's user", Await.HANG, () -> {
                ScramCredentialInfo scram = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096);
                admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(USER, scram, PASSWORD)))
                        .all()
                        .get();
                return admin.describeUserScramCredentials().users().get().contains(USER);
            });
        } catch (AssertionError | RuntimeException failure) {
            close();
            throw failure;
        }
    }

    public String address() {
        return broker.address();
    }

    public Admin admin() {
        return admin;
    }

    void killAndRestart() throws IOException {
        broker.kill();
        broker.restart();
    }

    /** Writes the file of this source. */
    public Path writeFile(Path sourcesDirectory, String name) throws IOException {
        String text = hasLogin
                ? String.join(
                        "\n",
                        "bootstrap.servers=" + broker.saslAddress(),
                        "tls=false",
                        "sasl.mechanism=SCRAM-SHA-256",
                        "sasl.user=" + USER,
                        "sasl.password=" + PASSWORD)
                : "bootstrap.servers=" + broker.address();
        return Files.writeString(sourcesDirectory.resolve(name + ".properties"), text);
    }

    /** Gives the link's user a right, and waits until the broker has it. The name may be {@code *}. */
    public void allow(AclOperation operation, ResourceType type, String name)
            throws InterruptedException, ExecutionException {
        AclBinding rule = new AclBinding(
                new ResourcePattern(type, name, PatternType.LITERAL),
                new AccessControlEntry("User:" + USER, "*", operation, AclPermissionType.ALLOW));
        admin.createAcls(List.of(rule)).all().get();
        Await.until(
                "Kafka has " + rule,
                Await.HANG,
                () -> !admin.describeAcls(rule.toFilter()).values().get().isEmpty());
    }

    @Override
    public void close() {
        admin.close(Duration.ZERO);
        broker.close();
    }
}

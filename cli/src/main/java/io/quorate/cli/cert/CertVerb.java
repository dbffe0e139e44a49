/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.cert;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.Verb;
import io.quorate.node.replication.group.MemberId;
import io.quorate.wire.text.FileKind;
import io.quorate.wire.tls.AlternativeNames;
import io.quorate.wire.tls.CertificateAuthority;
import io.quorate.wire.tls.CertifiedKey;
import io.quorate.wire.tls.Pem;
import io.quorate.wire.tls.TlsFileException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "cert",
        header = "Create a private authority, and certificates for nodes and users.",
        description = "It works on files, without a cluster. See docs/guides/security.md and docs/guides/tls.md.")
public final class CertVerb extends Verb {
    public CertVerb(CliContext context) {
        super(context);
    }

    @Override
    public List<Verb> subverbs() {
        return List.of(new ClusterFilesVerb(context), new Init(context), new Node(context), new Client(context));
    }

    @Override
    public Integer call() {
        throw CliException.usage("cert needs one of cluster, init, node, client", "quorate cert --help");
    }

    @Command(
            name = "init",
            header = "Create the authority of a cluster: ca.crt and ca.key.",
            description = "ca.key can issue a certificate for any node or user. Keep it away from the nodes.")
    static final class Init extends Issuing {
        @Parameters(paramLabel = "CLUSTER", description = "The cluster.id of the nodes.")
        private String cluster = "";

        @Option(names = "--valid-for", paramLabel = "DURATION", description = "Its lifetime. Default: 3650d.")
        private Duration lifetime = Duration.ofDays(3650);

        Init(CliContext context) {
            super(context);
        }

        @Override
        void issue(Path directory) {
            requireAbsent(directory, AUTHORITY, "an authority is never replaced; make a new one in another --dir");
            write(CertificateAuthority.create(cluster, lifetime).own(), directory, AUTHORITY);
        }
    }

    /** Issues a certificate with an existing authority. */
    abstract static class Signing extends Issuing {
        @Option(
                names = "--out",
                paramLabel = "DIR",
                description = "Write the files here, with a copy of ca.crt if there is none. Default: --dir.")
        private @Nullable Path out;

        @Option(
                names = "--valid-for",
                paramLabel = "DURATION",
                description = "Its lifetime, at most that of the authority. Default: 365d.")
        private Duration lifetime = Duration.ofDays(365);

        @Option(names = "--replace", description = "Replace existing files, to renew a certificate.")
        private boolean replace;

        Signing(CliContext context) {
            super(context);
        }

        /** Returns the file that {@code --replace} is about to replace; empty without that option. */
        final Optional<Path> replaced(Path directory, String name) {
            return replace ? Optional.of(target(directory).resolve(name + CERTIFICATE)) : Optional.empty();
        }

        private Path target(Path directory) {
            return out == null ? directory : context.workingDirectory().resolve(out);
        }

        final CertifiedKey sign(Path directory, String name, Function<CertificateAuthority, CertifiedKey> request) {
            Path key = directory.resolve(AUTHORITY + KEY);
            if (!FileKind.exists(key)) {
                throw CliException.usage(
                        "there is no authority: " + key + " does not exist",
                        "quorate cert init CLUSTER creates one, --dir names another directory; nodes trust a new one once its ca.crt is appended to their tls.ca_file");
            }
            CertifiedKey authority = CertifiedKey.read(directory.resolve(AUTHORITY + CERTIFICATE), key);
            CertifiedKey issued =
                    request.apply(CertificateAuthority.of(authority).validFor(lifetime));
            Path target = target(directory);
            if (!replace) {
                requireAbsent(target, name, "--replace renews the certificate");
            }
            write(issued, target, name);
            Path trusted = target.resolve(AUTHORITY + CERTIFICATE);
            if (!FileKind.exists(trusted)) {
                Pem.write(trusted, authority.chain());
            } else if (!Pem.certificates(trusted).contains(authority.certificate())) {
                terminal().err().println("note: " + trusted + " lacks this authority; append its ca.crt to that file");
            }
            return issued;
        }
    }

    @Command(name = "node", header = "Issue the certificate of a node: node-ID.crt and node-ID.key.")
    static final class Node extends Signing {
        @Parameters(paramLabel = "ID", description = "Its node.id.")
        private int id;

        @Option(
                names = "--host",
                paramLabel = "HOST",
                split = ",",
                description = "A name or IP address by which clients reach the node, such as that in client.advertise."
                        + " Repeatable. localhost, 127.0.0.1 and ::1 are always included."
                        + " Default with --replace: the hosts of the replaced certificate.")
        private List<String> hosts = new ArrayList<>();

        Node(CliContext context) {
            super(context);
        }

        @Override
        void issue(Path directory) {
            if (id < 1 || id > MemberId.MAX_NODE) {
                throw CliException.usage("a node's id is 1 to " + MemberId.MAX_NODE + ", not " + id, "");
            }
            List<String> earlier =
                    replaced(directory, "node-" + id).map(this::hostsIn).orElse(List.of());
            List<String> all = Stream.concat((hosts.isEmpty() ? earlier : hosts).stream(), LOOPBACK.stream())
                    .toList();
            X509Certificate issued = sign(directory, "node-" + id, authority -> authority.issueNode(id, all))
                    .certificate();
            List<String> dropped = earlier.stream()
                    .filter(host -> !AlternativeNames.covers(issued, host))
                    .toList();
            if (!dropped.isEmpty()) {
                terminal().err().println("note: the new certificate no longer names " + String.join(", ", dropped));
            }
        }

        private List<String> hostsIn(Path file) {
            try {
                return Pem.certificates(file).stream()
                        .filter(certificate -> certificate.getBasicConstraints() < 0)
                        .flatMap(certificate -> AlternativeNames.hostsOf(certificate).stream())
                        .toList();
            } catch (TlsFileException unusable) {
                if (hosts.isEmpty()) {
                    terminal().err().println("note: no earlier hosts are kept: " + unusable.getMessage());
                }
                return List.of();
            }
        }
    }

    @Command(
            name = "client",
            header = "Issue the certificate of a user: user-NAME.crt and user-NAME.key.",
            description = "It logs in as that user, once `quorate user add` has created the user.")
    static final class Client extends Signing {
        @Parameters(paramLabel = "NAME", description = "The user.")
        private String user = "";

        Client(CliContext context) {
            super(context);
        }

        @Override
        void issue(Path directory) {
            sign(directory, "user-" + user, authority -> authority.issueUser(user));
        }
    }
}

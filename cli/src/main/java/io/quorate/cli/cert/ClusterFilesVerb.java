/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.cert;

import io.quorate.cli.base.Access;
import io.quorate.cli.base.Bootstrap;
import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.Contexts;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.context.ContextVerb;
import io.quorate.cli.security.UserVerb;
import io.quorate.node.config.HostPort;
import io.quorate.wire.text.TextFile;
import io.quorate.wire.tls.CertificateAuthority;
import io.quorate.wire.tls.CertifiedKey;
import io.quorate.wire.tls.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "cluster",
        header = "Create all files of a new secured cluster, and save its login.",
        description = {
            "It writes the authority and admin.password to --dir, and a directory node-ID for each node, with its"
                    + " certificate and its auth.admin_file.",
            "The context CLUSTER logs in as that administrator, and becomes the current one."
        })
final class ClusterFilesVerb extends Issuing {
    private static final String ADMIN = "admin";

    @Parameters(index = "0", paramLabel = "CLUSTER", description = "The cluster.id of the nodes.")
    private String cluster = "";

    @Parameters(
            index = "1..*",
            arity = "1..*",
            paramLabel = "HOST:PORT",
            description = "The client.advertise of node 1, of node 2, and so on.")
    private List<String> nodes = new ArrayList<>();

    ClusterFilesVerb(CliContext context) {
        super(context);
    }

    @Override
    void issue(Path directory) {
        requireAbsent(directory, AUTHORITY, "an authority is never replaced; make a new one in another --dir");
        Contexts known = Contexts.read(context);
        if (known.find(cluster).isPresent()) {
            throw CliException.precondition(
                    "FILE_EXISTS",
                    "the context " + cluster + " exists, and may be the login of a cluster that runs",
                    "choose another name for the new cluster");
        }
        List<String> addresses = Bootstrap.parse(String.join(",", nodes));
        CertificateAuthority authority = CertificateAuthority.create(cluster);
        // A wrong host or name must fail before any file is written.
        List<CertifiedKey> issued = IntStream.range(0, addresses.size())
                .mapToObj(index -> authority.issueNode(index + 1, hostsOf(addresses.get(index))))
                .toList();
        Path passwordFile = directory.resolve(ADMIN + ".password").toAbsolutePath();
        Access login = Access.NONE
                .with(
                        Access.Key.CA_FILE,
                        directory.resolve(AUTHORITY + CERTIFICATE).toAbsolutePath())
                .with(Access.Key.USER, ADMIN)
                .with(Access.Key.PASSWORD_FILE, passwordFile);
        Contexts.Named named = new Contexts.Named(cluster, addresses, login);
        known.put(named);

        write(authority.own(), directory, AUTHORITY);
        String password = UserVerb.generatePassword();
        writeSecret(passwordFile, password);
        for (int id = 1; id <= issued.size(); id++) {
            Path own = directory.resolve("node-" + id);
            write(issued.get(id - 1), own, "node-" + id);
            Pem.write(own.resolve(AUTHORITY + CERTIFICATE), authority.own().chain());
            writeSecret(own.resolve(ADMIN), ADMIN + ":" + password);
        }
        Contexts.change(context, contexts -> {
            contexts.put(named);
            contexts.use(cluster);
        });
        ContextVerb.announceCurrent(context, cluster);
    }

    private static List<String> hostsOf(String address) {
        return Stream.concat(Stream.of(HostPort.parse(address).host()), LOOPBACK.stream())
                .toList();
    }

    private static void writeSecret(Path file, String line) {
        try {
            Files.createFile(file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
            Files.writeString(file, line + "\n");
        } catch (IOException failure) {
            throw new CliException(
                    ExitCode.FAILED, "IO", "cannot create " + file + ": " + TextFile.reasonOf(failure), "", failure);
        }
    }
}

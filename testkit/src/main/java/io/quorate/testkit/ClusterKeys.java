/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit;

import io.quorate.client.Tls;
import io.quorate.wire.tls.CertificateAuthority;
import io.quorate.wire.tls.CertifiedKey;
import io.quorate.wire.tls.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;

/** The private authority and the first administrator of a secured test cluster. */
final class ClusterKeys {
    static final String ADMIN = "admin";

    private final Path directory;
    private final CertificateAuthority authority;

    ClusterKeys(Path directory, String clusterId) throws IOException {
        this.directory = directory;
        this.authority = CertificateAuthority.create(clusterId);
        Pem.write(caFile(), authority.own().chain());
        Files.writeString(adminFile(), ADMIN + ":" + UUID.randomUUID());
    }

    Path caFile() {
        return directory.resolve("ca.crt");
    }

    private Path adminFile() {
        return directory.resolve("admin.txt");
    }

    List<String> settingsOfNode(int id) {
        Path file = directory.resolve("node-" + id);
        Tls.Identity files = write(authority.issueNode(id, List.of("localhost", "127.0.0.1")), file);
        return List.of(
                "tls.mode=require",
                "tls.ca_file=" + caFile(),
                "tls.cert_file=" + files.certFile(),
                "tls.key_file=" + files.keyFile(),
                "auth.admin_file=" + adminFile());
    }

    /** Each call makes files of its own, since running clients watch theirs. */
    Tls tlsOfUser(String name) {
        Tls.Identity files = write(authority.issueUser(name), directory.resolve("user-" + UUID.randomUUID()));
        return Tls.trusting(caFile()).withCertificate(files.certFile(), files.keyFile());
    }

    private static Tls.Identity write(CertifiedKey issued, Path stem) {
        Tls.Identity files = new Tls.Identity(Path.of(stem + ".crt"), Path.of(stem + ".key"));
        issued.write(files.certFile(), files.keyFile());
        return files;
    }
}

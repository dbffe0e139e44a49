/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.peers;

import io.quorate.client.ClientConfig;
import io.quorate.client.Credentials;
import io.quorate.client.Tls;
import io.quorate.wire.tls.CertificateAuthority;
import io.quorate.wire.tls.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Quorate as on an untrusted network: TLS for clients and peers, a login by password, and checked rights. */
final class SecuredContender implements Contender {
    private final QuorateContender plain;
    private final CertificateAuthority authority = CertificateAuthority.create("comparison");
    private final String password = UUID.randomUUID().toString();
    private ClientConfig config;

    SecuredContender(QuorateContender plain) {
        this.plain = plain;
        this.config = plain.clientConfig();
    }

    @Override
    public List<String> prepare(int node, Path directory) throws IOException {
        Path certificate = directory.resolve("node.crt");
        Path key = directory.resolve("node.key");
        Path trusted = directory.resolve("ca.crt");
        authority.issueNode(node, List.of("127.0.0.1")).write(certificate, key);
        Pem.write(trusted, authority.own().chain());
        Path admin = Files.writeString(directory.resolve("admin"), "admin:" + password);
        config = config.withTls(Tls.trusting(trusted)).withCredentials(Credentials.password("admin", password));
        List<String> command = new ArrayList<>(plain.prepare(node, directory));
        command.addAll(List.of(
                "--set=tls.cert_file=" + certificate,
                "--set=tls.key_file=" + key,
                "--set=tls.ca_file=" + trusted,
                "--set=auth.admin_file=" + admin));
        return command;
    }

    @Override
    public Contender.Client connect(String topic, int partitions) {
        return QuorateContender.connect(config, topic, partitions);
    }

    @Override
    public int basePort() {
        return plain.basePort();
    }
}

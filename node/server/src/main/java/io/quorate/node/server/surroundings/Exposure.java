/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.server.surroundings;

import io.quorate.node.cluster.admission.KnownPeersFile;
import io.quorate.node.config.ConfigException;
import io.quorate.node.config.TlsMode;
import io.quorate.wire.text.FileKind;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Keeps a node from starting if other machines could use it without TLS or a login. Only the metadata says whether an
 * existing cluster has logins, so a member checks that while it runs.
 *
 * @param keys of the ports that must be secured
 */
public record Exposure(List<String> keys, TlsMode tls, boolean hasAdminFile, Path dataDirectory) {
    /** @throws ConfigException if the node must not start */
    public void check() {
        Optional<String> lack = keys.isEmpty() ? Optional.empty() : lack();
        if (lack.isEmpty()) {
            return;
        }
        String exposed = "this node listens beyond loopback (" + String.join(", ", keys) + ")";
        // A member that alone got TLS would be cut off. An earlier release ignores the variable, but not the key.
        throw new ConfigException(List.of(
                isNew()
                        ? exposed + ", but " + lack.get() + ". For a cluster that anybody on the network may read and"
                                + " delete, set security.allow_open to true"
                        : exposed + ", but does not require TLS. If its cluster is open too, start it with the variable"
                                + " QUORATE_SECURITY_ALLOW_OPEN=true, and secure the cluster afterwards as"
                                + " docs/guides/security.md says. Otherwise give it the tls keys of the other nodes"));
    }

    private Optional<String> lack() {
        if (tls == TlsMode.OFF) {
            return Optional.of("has no TLS; `quorate cert cluster` creates the files for tls.cert_file, tls.key_file,"
                    + " tls.ca_file and auth.admin_file");
        }
        if (tls.takesPlainText()) {
            return Optional.of("takes plain text with tls.mode " + tls + "; set that to require");
        }
        return !hasAdminFile && isNew()
                ? Optional.of("is new and has no administrator; set auth.admin_file, which changes nothing in a cluster"
                        + " that has users")
                : Optional.empty();
    }

    private boolean isNew() {
        try {
            return !FileKind.exists(dataDirectory.resolve(KnownPeersFile.NAME));
        } catch (UncheckedIOException toldWhenOpened) {
            return false;
        }
    }
}

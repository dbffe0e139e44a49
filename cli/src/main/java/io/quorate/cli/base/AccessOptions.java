/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.base;

import io.quorate.cli.base.Access.Key;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options for TLS and the login. */
public final class AccessOptions {
    /** The help shows these options below those of the verb itself. */
    public static final String HEADING = "%nTLS and login:%n";

    @Option(
            names = "--forward",
            description = "Connect only to the bootstrap address, such as a load balancer, and let the node forward.")
    private boolean forward;

    @Option(names = "--tls", description = "Use TLS, and trust the public authorities.")
    private boolean tls;

    @Option(names = "--ca-file", paramLabel = "FILE", description = "Use TLS, and trust the authorities in this file.")
    private @Nullable String caFile;

    @Option(
            names = "--server-name",
            paramLabel = "HOST",
            description = "Expect this name in the nodes' certificates, in place of their addresses.")
    private @Nullable String serverName;

    @Option(
            names = "--user",
            paramLabel = "NAME",
            description =
                    "Log in as this user. The password comes from --password-file, $QUORATE_PASSWORD or the keyboard.")
    private @Nullable String user;

    @Option(names = "--password-file", paramLabel = "FILE", description = "A file with the password of --user.")
    private @Nullable String passwordFile;

    @Option(
            names = "--token-file",
            paramLabel = "FILE",
            description = "Log in with the token in this file, in place of $QUORATE_TOKEN.")
    private @Nullable String tokenFile;

    @Option(
            names = "--token-command",
            paramLabel = "COMMAND",
            description =
                    "Log in with the token that this shell command prints. It runs again before the token expires.")
    private @Nullable String tokenCommand;

    @Option(names = "--cert-file", paramLabel = "FILE", description = "Log in with this certificate.")
    private @Nullable String certFile;

    @Option(names = "--key-file", paramLabel = "FILE", description = "The private key of --cert-file.")
    private @Nullable String keyFile;

    @Option(
            names = "--key-password-file",
            paramLabel = "FILE",
            description = "A file with the password of an encrypted --key-file, and of files that are PKCS#12.")
    private @Nullable String keyPasswordFile;

    public Access access(CliContext context) {
        return Access.NONE
                .with(Key.FORWARD, forward ? true : null)
                .with(Key.USE_TLS, tls ? true : null)
                .withGiven(Key.CA_FILE, caFile)
                .withGiven(Key.SERVER_NAME, serverName)
                .withGiven(Key.USER, user)
                .withGiven(Key.PASSWORD_FILE, passwordFile)
                .withGiven(Key.TOKEN_FILE, tokenFile)
                .withGiven(Key.TOKEN_COMMAND, tokenCommand)
                .withGiven(Key.CERT_FILE, certFile)
                .withGiven(Key.KEY_FILE, keyFile)
                .withGiven(Key.KEY_PASSWORD_FILE, keyPasswordFile)
                .inDirectory(context.workingDirectory());
    }
}

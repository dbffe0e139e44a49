/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.cert;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.base.Verb;
import io.quorate.wire.text.FileKind;
import io.quorate.wire.text.TextFile;
import io.quorate.wire.tls.CertifiedKey;
import io.quorate.wire.tls.Identities;
import io.quorate.wire.tls.TlsFileException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Option;

/** A verb that creates certificates with their keys, and writes their files. */
abstract class Issuing extends Verb {
    static final String AUTHORITY = "ca";
    static final String CERTIFICATE = ".crt";
    static final String KEY = ".key";

    /** Each node's certificate has these hosts too. */
    static final List<String> LOOPBACK = List.of("localhost", "127.0.0.1", "::1");

    @Option(names = "--dir", paramLabel = "DIR", description = "The authority's directory. Default: ${DEFAULT-VALUE}.")
    private Path directory = Path.of("certs");

    Issuing(CliContext context) {
        super(context);
    }

    abstract void issue(Path authorityDirectory);

    @Override
    public final Integer call() {
        try {
            issue(context.workingDirectory().resolve(directory));
            return ExitCode.OK;
        } catch (TlsFileException unusable) {
            throw new CliException(ExitCode.FAILED, "IO", unusable.getMessage(), "", unusable);
        } catch (IllegalArgumentException invalid) {
            throw new CliException(ExitCode.USAGE, "USAGE", invalid.getMessage(), "", invalid);
        }
    }

    static void requireAbsent(Path directory, String name, String hint) {
        for (Path file : List.of(directory.resolve(name + CERTIFICATE), directory.resolve(name + KEY))) {
            if (FileKind.exists(file)) {
                throw CliException.precondition("FILE_EXISTS", file + " exists", hint);
            }
        }
    }

    final void write(CertifiedKey issued, Path target, String name) {
        try {
            if (!FileKind.isDirectory(target)) {
                Files.createDirectories(target);
            }
        } catch (IOException failure) {
            throw new CliException(
                    ExitCode.FAILED,
                    "IO",
                    "cannot create the directory " + target + ": " + TextFile.reasonOf(failure),
                    "",
                    failure);
        }
        issued.write(target.resolve(name + CERTIFICATE), target.resolve(name + KEY));
        terminal()
                .println("wrote " + name + CERTIFICATE + " and " + name + KEY + " to " + target + ": "
                        + Identities.describe(issued.certificate()) + ", valid until "
                        + issued.certificate().getNotAfter().toInstant());
    }
}

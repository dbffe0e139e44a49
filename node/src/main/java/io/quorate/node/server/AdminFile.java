/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.server;

import io.quorate.node.cluster.security.FirstAdministrator;
import io.quorate.node.config.ConfigException;
import io.quorate.wire.text.TextFile;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.SecureRandom;

/** Reads {@code auth.admin_file}. A node does not start without it, because it might found an open cluster. */
final class AdminFile {
    private AdminFile() {}

    /** @throws ConfigException if the file is unusable; the message quotes nothing from it */
    static FirstAdministrator read(Path file) {
        try {
            return FirstAdministrator.parse(
                    TextFile.bytesOf(file, FirstAdministrator.MAX_FILE_BYTES), new SecureRandom()::nextBytes);
        } catch (NoSuchFileException missing) {
            // The value is left out, because it may be the password in place of a path.
            throw new ConfigException(
                    "auth.admin_file names a file that does not exist; create it with the line name:password,"
                            + " or remove the key if the cluster has its administrator");
        } catch (IOException failure) {
            throw new ConfigException("auth.admin_file = " + file + ": the file " + TextFile.whyUnreadable(failure));
        } catch (IllegalArgumentException malformed) {
            throw new ConfigException("auth.admin_file = " + file + ": " + malformed.getMessage());
        }
    }
}

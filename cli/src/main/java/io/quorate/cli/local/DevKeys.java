/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.local;

import java.nio.file.Path;

/** The certificates and secrets of a dev cluster with TLS, which are named as by {@code quorate cert}. */
public record DevKeys(Path directory) {
    public static final String AUTHORITY = "ca";

    /** The owner of the files of the user admin. */
    public static final String ADMIN = "user-admin";

    public Path authority() {
        return certificate(AUTHORITY);
    }

    /** @param owner {@link #AUTHORITY}, {@link #ADMIN}, or the result of {@link #node} */
    public Path certificate(String owner) {
        return directory.resolve(owner + ".crt");
    }

    public Path key(String owner) {
        return directory.resolve(owner + ".key");
    }

    public static String node(int id) {
        return "node-" + id;
    }

    /** One line, name:password, for {@code auth.admin_file}. */
    public Path adminFile() {
        return directory.resolve("admin.txt");
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.security;

import java.util.Locale;

/** An action that a {@link Rule} allows or denies. */
public enum Operation {
    READ,
    WRITE,
    CREATE,
    DELETE,
    ALTER,
    DESCRIBE,
    /** Only in rules: every operation. */
    ALL;

    /** Returns the name in lower case, as users write it. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}

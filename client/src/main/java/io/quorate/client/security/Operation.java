/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.security;

import java.util.Locale;

/** The operations that a {@link Rule} allows or denies. A rule that allows any of them also allows DESCRIBE. */
public enum Operation {
    READ,
    WRITE,
    CREATE,
    DELETE,
    ALTER,
    DESCRIBE,
    ALL;

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}

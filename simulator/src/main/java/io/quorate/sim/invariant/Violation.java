/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.invariant;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Thrown when an invariant is broken. The run stops at that event. */
public final class Violation extends AssertionError {
    private static final long serialVersionUID = 1L;

    private final Invariant invariant;

    public Violation(Invariant invariant, String detail) {
        super(invariant + ": " + detail);
        this.invariant = invariant;
    }

    public Violation(Invariant invariant, String detail, Throwable cause) {
        super(invariant + ": " + detail, cause);
        this.invariant = invariant;
    }

    public Invariant invariant() {
        return invariant;
    }

    public static Violation of(Invariant invariant, String format, @Nullable Object... arguments) {
        return new Violation(invariant, String.format(Locale.ROOT, format, arguments));
    }

    public static void require(boolean holds, Invariant invariant, String format, @Nullable Object... arguments) {
        if (!holds) {
            throw of(invariant, format, arguments);
        }
    }
}

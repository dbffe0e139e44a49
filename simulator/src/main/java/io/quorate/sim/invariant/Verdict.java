/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.invariant;

import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the first violation of a run. Checkers run inside the nodes' calls, and a node may catch their exceptions. So
 * the violation is stored here, and ends the run after the current event.
 */
public final class Verdict {
    private @Nullable Violation first;

    /** Runs a check. A violation is stored and rethrown, so that the node stops handling this event. */
    public void judge(Runnable check) {
        try {
            check.run();
        } catch (Violation violation) {
            found(violation);
            throw violation;
        }
    }

    public void found(Violation violation) {
        if (first == null) {
            first = violation;
        }
    }

    /** @param detail is asked only for a violation, since formatting costs more than most checks */
    public void require(boolean holds, Invariant invariant, Supplier<String> detail) {
        if (!holds) {
            Violation violation = new Violation(invariant, detail.get());
            found(violation);
            throw violation;
        }
    }

    public Optional<Violation> violation() {
        return Optional.ofNullable(first);
    }
}

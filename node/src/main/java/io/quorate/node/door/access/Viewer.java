/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.door.access;

import java.util.Optional;

/** Answers the questions of one filter, and remembers whether the caller loses something that it has asked for. */
final class Viewer {
    private final Caller caller;
    private Optional<Right> firstMissed = Optional.empty();

    Viewer(Caller caller) {
        this.caller = caller;
    }

    /** Asks about a part that the caller has asked for. */
    boolean sees(Right right) {
        boolean allowed = caller.may(right);
        if (!allowed && firstMissed.isEmpty()) {
            firstMissed = Optional.of(right);
        }
        return allowed;
    }

    /** For questions about parts that no program would miss. */
    Caller caller() {
        return caller;
    }

    Optional<Right> firstMissed() {
        return firstMissed;
    }
}

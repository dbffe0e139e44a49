/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.login;

import io.quorate.node.security.Security;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Repeats a failed check once this node's registry is current. So a user, token or right that was added a moment ago
 * works on every node. Event loop only.
 */
public final class SecondLook {
    /** Strangers can make checks fail. Beyond this many, the first result counts. */
    private static final int MAX_WAITING = 16_384;

    private final Security security;
    private int waiting;

    public SecondLook(Security security) {
        this.security = security;
    }

    /** Passes on the result of the check: at once if it is final, otherwise that of a second check. */
    public <T> void check(Supplier<T> check, Predicate<T> isFinal, Consumer<T> then) {
        T first = check.get();
        if (isFinal.test(first) || waiting >= MAX_WAITING) {
            then.accept(first);
            return;
        }
        waiting++;
        security.whenCurrent(() -> {
            waiting--;
            then.accept(check.get());
        });
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.checkpoint;

/** Marks the threads that handle a record while an earlier one of its partition is unfinished. */
public final class Overtaking {
    private static final ThreadLocal<Boolean> MARK = ThreadLocal.withInitial(() -> false);

    private Overtaking() {}

    public static void begin() {
        MARK.set(true);
    }

    public static void end() {
        MARK.remove();
    }

    public static boolean isCurrent() {
        return MARK.get();
    }
}

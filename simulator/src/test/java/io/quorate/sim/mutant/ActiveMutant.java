/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.mutant;

import java.util.function.Supplier;

/** Tells the code of a {@link MutantSchema} which mutant the present thread runs. A thread that a run starts inherits it. */
public final class ActiveMutant {
    private static final ThreadLocal<String> ID = new InheritableThreadLocal<>();

    private ActiveMutant() {}

    public static boolean is(String id) {
        return id.equals(ID.get());
    }

    static <T> T with(String id, Supplier<T> run) {
        ID.set(id);
        try {
            return run.get();
        } finally {
            ID.remove();
        }
    }
}

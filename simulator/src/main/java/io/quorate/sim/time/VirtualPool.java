/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.time;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Executor;

/** Several threads of a node for the same work. Their tasks overtake each other. */
public record VirtualPool(List<VirtualExecutor> threads) implements Executor {
    @Override
    public void execute(Runnable task) {
        Collections.min(threads, Comparator.comparingInt(VirtualExecutor::load)).execute(task);
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.groups;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Serves the parts of one request, a few at a time. All at once, they would exceed the node's limit for requests about
 * groups. Event loop only.
 */
final class InTurns<I, O> {
    private static final int AT_ONCE = 32;

    private final List<I> inputs;
    private final BiConsumer<I, Consumer<O>> step;
    private final Consumer<List<O>> then;
    private final SortedMap<Integer, O> outputs = new TreeMap<>();
    private int started;

    /** A step may answer before it returns. The loop then goes on, so the stack stays flat. */
    private boolean starting;

    private InTurns(List<I> inputs, BiConsumer<I, Consumer<O>> step, Consumer<List<O>> then) {
        this.inputs = inputs;
        this.step = step;
        this.then = then;
    }

    /**
     * @param step must answer exactly once
     * @param then gets the answers in the order of the inputs
     */
    static <I, O> void run(List<I> inputs, BiConsumer<I, Consumer<O>> step, Consumer<List<O>> then) {
        new InTurns<>(inputs, step, then).advance();
    }

    private void advance() {
        if (starting) {
            return;
        }
        starting = true;
        while (started < inputs.size() && started - outputs.size() < AT_ONCE) {
            int index = started++;
            step.accept(inputs.get(index), output -> {
                outputs.put(index, output);
                advance();
            });
        }
        starting = false;
        if (outputs.size() == inputs.size()) {
            then.accept(List.copyOf(outputs.values()));
        }
    }
}

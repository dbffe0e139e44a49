/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import java.util.Iterator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** Serves the parts of one request, such as its topics or groups. Each step must end exactly once. Event loop only. */
public final class Steps {
    /** More would exceed the node's limit for requests about groups. */
    private static final int FEW = 32;

    /** One part of a request that is ready to run. */
    public interface Step {
        void run(Runnable done);
    }

    private Steps() {}

    /**
     * Serves one item after the other, each in a task of its own. So a request with many parts takes one place of its
     * user's quota, and does not hold up the event loop. If the client has gone, the rest is dropped with {@code then}.
     *
     * @param step runs its second argument when it is done
     */
    public static <T> void inTurn(Request<?> request, Iterable<T> items, BiConsumer<T, Runnable> step, Runnable then) {
        next(request.connection(), items.iterator(), step, then);
    }

    public static void inTurn(Request<?> request, List<Step> steps, Runnable then) {
        inTurn(request, steps, Step::run, then);
    }

    private static <T> void next(
            Connection connection, Iterator<T> items, BiConsumer<T, Runnable> step, Runnable then) {
        if (!items.hasNext()) {
            then.run();
            return;
        }
        step.accept(
                items.next(),
                () -> connection.loop.execute(() -> {
                    if (!connection.isClosed()) {
                        connection.guard(() -> next(connection, items, step, then));
                    }
                }));
    }

    /** @param then gets the answers in the order of the inputs */
    public static <I, O> void fewAtOnce(List<I> inputs, BiConsumer<I, Consumer<O>> step, Consumer<List<O>> then) {
        new Gathering<>(inputs, FEW, step, then).advance();
    }

    /** @param then gets the answers in the order of the inputs */
    public static <I, O> void allAtOnce(List<I> inputs, BiConsumer<I, Consumer<O>> step, Consumer<List<O>> then) {
        new Gathering<>(inputs, inputs.size(), step, then).advance();
    }

    private static final class Gathering<I, O> {
        private final List<I> inputs;
        private final int atOnce;
        private final BiConsumer<I, Consumer<O>> step;
        private final Consumer<List<O>> then;
        private final SortedMap<Integer, O> outputs = new TreeMap<>();
        private int started;

        /** A step may answer before it returns. The loop then goes on, so the stack stays flat. */
        private boolean starting;

        Gathering(List<I> inputs, int atOnce, BiConsumer<I, Consumer<O>> step, Consumer<List<O>> then) {
            this.inputs = inputs;
            this.atOnce = atOnce;
            this.step = step;
            this.then = then;
        }

        void advance() {
            if (starting) {
                return;
            }
            starting = true;
            while (started < inputs.size() && started - outputs.size() < atOnce) {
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
}

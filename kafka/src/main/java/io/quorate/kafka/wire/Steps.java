/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import io.quorate.node.cluster.metadata.MetadataLimits;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves the parts of one request, such as its topics or groups, in as many {@link Slice}s as they need. Each step must end
 * exactly once. Event loop only.
 */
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
     * user's quota. If the client has gone, the rest is dropped with {@code then}.
     *
     * @param step runs its second argument when it is done
     */
    public static <T> void inTurn(Request<?> request, Iterable<T> items, BiConsumer<T, Runnable> step, Runnable then) {
        next(request, items.iterator(), step, then);
    }

    public static void inTurn(Request<?> request, List<Step> steps, Runnable then) {
        inTurn(request, steps, Step::run, then);
    }

    private static <T> void next(Request<?> request, Iterator<T> items, BiConsumer<T, Runnable> step, Runnable then) {
        if (!items.hasNext()) {
            then.run();
            return;
        }
        Connection connection = request.connection();
        Runnable goOn = () -> {
            if (!connection.isClosed()) {
                connection.guard(() -> next(request, items, step, then));
            }
        };
        step.accept(items.next(), () -> {
            if (request.slice().isOver()) {
                request.slice().awaitNext(goOn);
            } else {
                connection.loop.execute(goOn);
            }
        });
    }

    /** Runs a step that goes through all parts at once. For a large request, it gets a turn of its own. */
    public static void apart(Request<?> request, Runnable step) {
        if (request.isLarge()) {
            request.slice().awaitNext(step);
        } else {
            step.run();
        }
    }

    /** Serves items that wait for nothing. If they are few, {@code then} runs before this returns. */
    public static <T> void each(Request<?> request, Iterable<T> items, Consumer<T> step, Runnable then) {
        each(request.slice(), items.iterator(), step, then);
    }

    static <T> void each(Slice slice, Iterator<T> items, Consumer<T> step, Runnable then) {
        while (items.hasNext()) {
            step.accept(items.next());
            if (items.hasNext() && slice.isOver()) {
                slice.awaitNext(() -> each(slice, items, step, then));
                return;
            }
        }
        then.run();
    }

    /** @param then gets the answers in the order of the inputs */
    public static <I, O> void fewAtOnce(
            Request<?> request, List<I> inputs, BiConsumer<I, Consumer<O>> step, Consumer<List<O>> then) {
        gather(request.slice(), inputs, FEW, step, then);
    }

    /** The same for the partitions of a topic, which all start at once. */
    public static <I, O> void allAtOnce(
            Request<?> request, List<I> inputs, BiConsumer<I, Consumer<O>> step, Consumer<List<O>> then) {
        gather(request.slice(), inputs, MetadataLimits.MAX_PARTITIONS_PER_TOPIC, step, then);
    }

    static <I, O> void gather(
            Slice slice, List<I> inputs, int atOnce, BiConsumer<I, Consumer<O>> step, Consumer<List<O>> then) {
        new Gathering<>(slice, inputs, atOnce, step, then).advance();
    }

    private static final class Gathering<I, O> {
        private final Slice slice;
        private final List<I> inputs;
        private final int atOnce;
        private final BiConsumer<I, Consumer<O>> step;
        private final Consumer<List<O>> then;

        /** Has a place for each step that was started. */
        private final List<@Nullable O> outputs = new ArrayList<>();

        private int ended;

        /** A step may answer before it returns. The loop then goes on, so the stack stays flat. It also stays true between slices. */
        private boolean starting;

        Gathering(Slice slice, List<I> inputs, int atOnce, BiConsumer<I, Consumer<O>> step, Consumer<List<O>> then) {
            this.slice = slice;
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
            while (outputs.size() < inputs.size() && outputs.size() - ended < atOnce) {
                int index = outputs.size();
                outputs.add(null);
                step.accept(inputs.get(index), output -> {
                    outputs.set(index, output);
                    ended++;
                    advance();
                });
                if (outputs.size() < inputs.size() && slice.isOver()) {
                    slice.awaitNext(() -> {
                        starting = false;
                        advance();
                    });
                    return;
                }
            }
            starting = false;
            if (ended == inputs.size()) {
                then.accept(List.copyOf(outputs));
            }
        }
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.queues.work;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;

/** Asks all partitions of a queue, many at once. The calls that come during one round share the next. Event loop only. */
final class Survey<P> {
    static final int MAX_OPEN_QUESTIONS = 256;

    private final Collection<P> partitions;
    private final BiConsumer<P, Runnable> ask;
    private final ArrayDeque<P> unasked = new ArrayDeque<>();
    private final Set<Runnable> thisRound = new LinkedHashSet<>();
    private final Set<Runnable> nextRound = new LinkedHashSet<>();
    private int openQuestions;

    /**
     * @param partitions a live view
     * @param ask reports the end of its question in a later task
     */
    Survey(Collection<P> partitions, BiConsumer<P, Runnable> ask) {
        this.partitions = partitions;
        this.ask = ask;
    }

    /** @param done runs when each partition was asked after this call */
    void join(Runnable done) {
        nextRound.add(done);
        advance();
    }

    void leave(Runnable done) {
        nextRound.remove(done);
        if (thisRound.remove(done) && thisRound.isEmpty()) {
            unasked.clear();
        }
    }

    private void advance() {
        if (openQuestions == 0 && thisRound.isEmpty() && !nextRound.isEmpty()) {
            thisRound.addAll(nextRound);
            nextRound.clear();
            unasked.addAll(partitions);
        }
        while (openQuestions < MAX_OPEN_QUESTIONS && !unasked.isEmpty()) {
            openQuestions++;
            ask.accept(unasked.remove(), () -> {
                openQuestions--;
                advance();
            });
        }
        if (openQuestions == 0 && !thisRound.isEmpty()) {
            List<Runnable> served = List.copyOf(thisRound);
            thisRound.clear();
            served.forEach(Runnable::run);
            advance();
        }
    }
}

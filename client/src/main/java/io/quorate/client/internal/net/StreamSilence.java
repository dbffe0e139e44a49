/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.net;

import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Notices that a node owes a response on a stream, and sends none. The node may be frozen, so the lanes of the stream
 * should ask the other nodes for a successor. One timer serves all lanes. Loop only.
 */
public final class StreamSilence {
    /** The nodes are not asked about a topic more often than this. */
    private static final long SHORTEST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    /** The pause grows with the silence, so that a slow cluster gets few questions. */
    private static final int PAUSES_PER_SILENCE = 8;
    /** By now each lane asks by itself. */
    private static final long LONGEST_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final ClientLoop loop;
    private final LoopTasks tasks;
    private final BooleanSupplier isOwed;
    private final Runnable onSilence;
    private long sinceNanos;
    private long patienceNanos;
    private boolean isPlanned;

    /** @param onSilence called again and again while the silence lasts */
    public StreamSilence(ClientLoop loop, LoopTasks tasks, BooleanSupplier isOwed, Runnable onSilence) {
        this.loop = loop;
        this.tasks = tasks;
        this.isOwed = isOwed;
        this.onSilence = onSilence;
    }

    /** The next response is due within this time. */
    public void expectWithin(long nanos) {
        sinceNanos = loop.nanoTime();
        patienceNanos = nanos;
        if (!isPlanned) {
            checkIn(nanos);
        }
    }

    private void checkIn(long nanos) {
        isPlanned = true;
        tasks.schedule(nanos, this::check);
    }

    private void check() {
        isPlanned = false;
        long silence = loop.nanoTime() - sinceNanos;
        if (!isOwed.getAsBoolean()) {
            return;
        }
        if (silence < patienceNanos) {
            checkIn(patienceNanos - silence);
        } else {
            if (silence < LONGEST_NANOS) {
                checkIn(Math.max(SHORTEST_PAUSE_NANOS, silence / PAUSES_PER_SILENCE));
            }
            onSilence.run();
        }
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.door.quota;

import io.quorate.node.seam.EventLoop;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Keeps the queues of a node short when clients offer more batches than it can replicate. Behind the door all batches are
 * served in order, so a light client would wait behind the whole backlog of a heavy one.
 *
 * <p>The window limits the bytes of the unanswered batches of all clients. While it is full, a client with at least an equal share of it
 * must wait, and its backlog stays with that client. Nothing is refused.
 *
 * <p>As in TCP Vegas, the window follows the delay that queues add to the shortest recent time of an append. So a slow disk or
 * a distant follower shrinks it for a few seconds at most. Event loop only.
 */
public final class CongestionWindow {
    /** The least window is this part of the node's limit. A smaller one makes the disk's rounds so small that throughput falls. */
    private static final int LEAST_PART = 128;
    /**
     * A busy disk is short of operations, and joins the waiting batches of a partition into one write. So the least window then
     * grows to hold this many batches, by {@link #MAX_GROWTH} times at most.
     */
    private static final int BUSY_DISK_BATCHES = 192;

    private static final int MAX_GROWTH = 6;
    /** More memory makes no disk faster, and a slow one must empty this queue within the draining intervals. */
    private static final long MAX_BUSY_DISK_BYTES = 3 << 20;
    /** A batch takes work however small it is. */
    private static final int BATCH_BYTES = 256;

    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    /** Queues may add this much, and half of the shortest time. */
    private static final long QUEUE_NANOS = TimeUnit.MILLISECONDS.toNanos(40);

    /** The shortest time is the lowest mean of this many intervals with appends. */
    private static final int REMEMBERED_INTERVALS = 25;

    /** In so many of these, a busy disk gets no larger window. Its queue would otherwise pass for the shortest time. */
    private static final int DRAINING_INTERVALS = 3;

    private final EventLoop loop;
    private final long leastWindow;
    private final long mostForBusyDisk;
    private final Map<Share, Runnable> waiting = new LinkedHashMap<>();
    private final ArrayDeque<Long> meanNanos = new ArrayDeque<>();

    private long window;
    private long unanswered;
    private long intervals;
    /** The clients with unanswered batches. */
    private int active;

    private boolean hasTimer;
    private boolean releaseDue;

    // The present interval.
    private long startNanos;
    private long appends;
    private long appendedBytes;
    private long sumNanos;
    private boolean wasFull;
    private boolean wasDiskBusy;

    CongestionWindow(EventLoop loop, long maxInflightBytes) {
        this.leastWindow = Math.max(BATCH_BYTES, maxInflightBytes / LEAST_PART);
        this.mostForBusyDisk = Math.min(MAX_BUSY_DISK_BYTES, MAX_GROWTH * leastWindow);
        this.window = leastWindow;
        this.loop = loop;
        this.startNanos = loop.clock().nanoTime();
    }

    /** The batches of one stream or connection. */
    final class Share {
        BooleanSupplier hasRoomToWait = () -> true;
        private final Set<Session> sessions = new LinkedHashSet<>();
        private long own;
        private long lastBatchNanos;

        /** Runs {@code takeMessage} when this client may add batches, perhaps at once. It replaces one that still waits. */
        void await(Runnable takeMessage) {
            if (mustWait()) {
                waiting.put(this, takeMessage);
                startTimer();
            } else {
                waiting.remove(this);
                takeMessage.run();
            }
        }

        /**
         * Partitions without a majority must not hold up the client's other ones. So its fullest session does not count,
         * and each interval lets one message pass.
         */
        private boolean mustWait() {
            return unanswered >= window
                    && own * active >= window
                    && (own - fullestOfSeveral()) * active >= window
                    && loop.clock().nanoTime() - lastBatchNanos < INTERVAL_NANOS
                    && hasRoomToWait.getAsBoolean();
        }

        private long fullestOfSeveral() {
            long fullest = 0;
            for (Session session : sessions) {
                fullest = Math.max(fullest, session.bytes);
            }
            return sessions.size() > 1 ? fullest : 0;
        }

        Session openSession() {
            Session session = new Session(this);
            sessions.add(session);
            return session;
        }

        void close() {
            waiting.remove(this);
        }
    }

    /** The batches of one client for one partition. */
    public final class Session {
        private final Share share;
        private long bytes;

        private Session(Share share) {
            this.share = share;
        }

        /** Counts a batch that goes to the partition, until {@link #onAnswered}. Returns the time for {@link #onAppended}. */
        public long onBatch(int size) {
            count(BATCH_BYTES + size);
            wasFull |= unanswered >= window;
            share.lastBatchNanos = loop.clock().nanoTime();
            return share.lastBatchNanos;
        }

        /** The batch is committed, and is no duplicate. */
        public void onAppended(int size, long sinceNanos, boolean isDiskBusy) {
            long now = loop.clock().nanoTime();
            wasDiskBusy |= isDiskBusy;
            appends++;
            appendedBytes += BATCH_BYTES + size;
            sumNanos += now - sinceNanos;
            adjustIfDue(now);
        }

        public void onAnswered(int size) {
            count(-BATCH_BYTES - size);
            if (!waiting.isEmpty() && !releaseDue) {
                // The partition that gives this answer cannot take a batch now.
                releaseDue = true;
                loop.execute(CongestionWindow.this::release);
            }
        }

        private void count(int more) {
            active += Long.signum(share.own + more) - Long.signum(share.own);
            bytes += more;
            share.own += more;
            unanswered += more;
        }

        /** Its batches under way still get their answers. */
        public void close() {
            share.sessions.remove(this);
        }
    }

    private void release() {
        releaseDue = false;
        for (Share share : List.copyOf(waiting.keySet())) {
            Runnable takeMessage = share.mustWait() ? null : waiting.remove(share);
            if (takeMessage != null) {
                takeMessage.run();
            }
        }
    }

    private void startTimer() {
        if (!hasTimer) {
            hasTimer = true;
            loop.schedule(INTERVAL_NANOS, () -> {
                hasTimer = false;
                adjustIfDue(loop.clock().nanoTime());
                release();
                if (!waiting.isEmpty()) {
                    startTimer();
                }
            });
        }
    }

    private void adjustIfDue(long now) {
        if (now - startNanos < INTERVAL_NANOS) {
            return;
        }
        if (appends == 0) {
            // The batches do not wait in a queue, but for partitions that have lost their majority.
            window += wasFull ? window : 0;
        } else {
            adjustTo(sumNanos / appends, (double) appendedBytes / (now - startNanos));
        }
        startNanos = now;
        appends = 0;
        appendedBytes = 0;
        sumNanos = 0;
        wasDiskBusy = false;
        wasFull = unanswered >= window;
    }

    private void adjustTo(long mean, double bytesPerNano) {
        if (meanNanos.size() == REMEMBERED_INTERVALS) {
            meanNanos.remove();
        }
        meanNanos.add(mean);
        long shortest = Collections.min(meanNanos);
        if (mean > shortest + shortest / 2 + QUEUE_NANOS) {
            // This is a little less than the node has under way without any queue. With more, the queues would never
            // empty, and the shortest time would creep up.
            window = Math.max(leastWindow, Math.min(window, (long) (0.9 * bytesPerNano * shortest)));
        } else if (wasFull) {
            window += window / 2;
        }
        if (intervals++ % REMEMBERED_INTERVALS >= DRAINING_INTERVALS && wasDiskBusy) {
            long wanted = BUSY_DISK_BATCHES * appendedBytes / appends;
            window = Math.max(window, Math.min(wanted, mostForBusyDisk));
        }
    }
}

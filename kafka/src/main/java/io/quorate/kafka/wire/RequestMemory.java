/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import io.quorate.node.seam.EventLoop;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Limits the heap of the requests that have begun to arrive and have no answer yet. At the limit, connections with large
 * frames wait and are not read. Meanwhile the largest holders are closed if they get nowhere. Event loop only.
 */
final class RequestMemory {
    /** A connection gets this much at any time, so that heartbeats and metadata never wait. */
    static final int FREE_BYTES = 4 << 10;

    /** The longest time without a finished request while others wait. An election and a flush fit into it. */
    static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** The longest time that a connection waits for memory. */
    static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final long limitBytes;
    private final EventLoop loop;
    private final Set<Account> holders = new LinkedHashSet<>();
    private final Set<Account> waiting = new LinkedHashSet<>();
    private long usedBytes;
    private boolean wakeScheduled;
    private boolean checkScheduled;

    /** The one account that may exceed the limit. Without it, all might wait for each other in unfinished frames. */
    private @Nullable Account first;

    RequestMemory(long limitBytes, EventLoop loop) {
        this.limitBytes = limitBytes;
        this.loop = loop;
    }

    long usedBytes() {
        return usedBytes;
    }

    /**
     * @param retry runs when the connection should ask for memory again
     * @param close ends the connection with a reason
     */
    Account open(Runnable retry, Consumer<String> close) {
        return new Account(retry, close);
    }

    private void wakeSoon() {
        if (!waiting.isEmpty() && !wakeScheduled) {
            wakeScheduled = true;
            loop.execute(() -> {
                wakeScheduled = false;
                List.copyOf(waiting).forEach(account -> account.retry.run());
            });
        }
    }

    private void checkSoon() {
        if (!waiting.isEmpty() && !checkScheduled) {
            checkScheduled = true;
            loop.schedule(CHECK_NANOS, () -> {
                checkScheduled = false;
                if (!waiting.isEmpty()) {
                    closeStalled();
                }
                checkSoon();
            });
        }
    }

    private String usage() {
        return "unanswered requests take " + usedBytes + " bytes on this node, and the limit is " + limitBytes;
    }

    private void closeStalled() {
        long now = loop.clock().nanoTime();
        String why = usage() + "; the client has finished none for seconds, and should connect again";
        long wantedBytes = 0;
        for (Account account : List.copyOf(waiting)) {
            if (now - account.sinceNanos > MAX_WAIT_NANOS) {
                account.close.accept(why);
            } else {
                wantedBytes += account.wantedBytes;
            }
        }
        // A crowd may want more than there is. It takes turns in one half, so that the small holders can stay.
        long missingBytes = waiting.isEmpty() ? 0 : usedBytes + Math.min(wantedBytes, limitBytes / 2) - limitBytes;
        for (Account holder : largestHolders(missingBytes)) {
            // A holder that waits itself can go on when the account above the limit has ended.
            Account inTheWay = holder.waits() ? first : holder;
            if (inTheWay != null && inTheWay.bytes > FREE_BYTES && now - inTheWay.sinceNanos > PATIENCE_NANOS) {
                inTheWay.close.accept(why);
            }
        }
    }

    /** The fewest accounts that hold these bytes. Those that still have time count too: they will finish or stall. */
    private List<Account> largestHolders(long bytes) {
        List<Account> sorted = new ArrayList<>(holders);
        sorted.sort(Comparator.comparingLong(holder -> -holder.bytes));
        int count = 0;
        for (long left = bytes; left > 0 && count < sorted.size(); count++) {
            left -= sorted.get(count).bytes;
        }
        return sorted.subList(0, count);
    }

    /** The memory of one connection. */
    final class Account {
        private final Runnable retry;
        private final Consumer<String> close;
        private long bytes;

        /** The bytes that the connection has last asked for. */
        private long wantedBytes;

        /** When the connection last began to hold memory, finished a request, or began or ceased to wait. */
        private long sinceNanos;

        private Account(Runnable retry, Consumer<String> close) {
            this.retry = retry;
            this.close = close;
        }

        /** Takes the memory if there is room. Otherwise the connection waits for its {@code retry}. */
        boolean tryTake(long more) {
            wantedBytes = more;
            boolean fits = bytes + more <= FREE_BYTES || usedBytes + more <= limitBytes;
            if (!fits && first == null) {
                first = this;
            }
            boolean granted = fits || first == this;
            if (granted ? waiting.remove(this) : waiting.add(this)) {
                sinceNanos = loop.clock().nanoTime();
                checkSoon();
            }
            if (granted) {
                take(more);
            }
            return granted;
        }

        /**
         * Counts memory that is in use already, so waiting would not help.
         *
         * @throws BadFrameException if the node has exceeded its limit by half
         */
        void charge(long more) {
            take(more);
            if (usedBytes > limitBytes + limitBytes / 2 && bytes > FREE_BYTES && first != this) {
                throw new BadFrameException(usage() + "; the client should connect again");
            }
        }

        private void take(long more) {
            if (bytes == 0 && more > 0) {
                holders.add(this);
                sinceNanos = waiting.contains(this) ? sinceNanos : loop.clock().nanoTime();
            }
            bytes += more;
            usedBytes += more;
        }

        /** Gives back the memory of a request that has its answer. */
        void finish(long less) {
            sinceNanos = loop.clock().nanoTime();
            if (first == this) {
                first = null;
            }
            giveBack(less);
        }

        void giveBack(long less) {
            bytes -= less;
            usedBytes -= less;
            if (bytes == 0) {
                holders.remove(this);
            }
            wakeSoon();
        }

        boolean waits() {
            return !waiting.isEmpty() && waiting.contains(this);
        }

        void close() {
            waiting.remove(this);
            finish(bytes);
        }
    }
}

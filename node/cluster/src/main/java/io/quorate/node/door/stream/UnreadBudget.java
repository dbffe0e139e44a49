/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.door.stream;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.seam.EventLoop;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the memory of responses that clients have not read yet (promise P9 in the README). A protocol keeps a response
 * until its client reads it, which may be never. Event loop only.
 *
 * <p>Each call has an account. A read reserves room before it gets records, and waits if there is none. <em>Prompt</em>
 * reads go first: their clients read the last response at once. Among the others, the oldest and the newest waiting
 * read alternate. So a new client does not wait behind thousands of stalled ones.
 *
 * <p>While a call waits, every client must read at a minimum rate. The budget ends calls that are slower, the largest
 * first, until there is enough room.
 */
public final class UnreadBudget {
    /** The rate at which a client must read while other calls wait for memory. */
    static final long MIN_BYTES_PER_SECOND = 512 << 10;

    /** Time that a client gets in addition to the minimum rate. A client that reads within this time is prompt. */
    static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The longest time that a client gets to read its responses, however large they are. */
    static final long MAX_READ_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** How long a call waits for its turn before it is refused. */
    static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(10);

    /**
     * The limit divided by this is kept for prompt reads. Unary responses cannot wait, so they may exceed the limit by
     * the same amount.
     */
    static final int PROMPT_DIVISOR = 4;

    /**
     * The limit divided by this may be reserved for records that still have to come from the disk. The disk delivers
     * that much quickly, so a read does not queue there behind all earlier reads.
     */
    static final int RESERVATION_DIVISOR = 32;

    /** Overhead per message, for the objects of the network's libraries and for rounded buffer sizes. */
    private static final int MESSAGE_BYTES = 512;

    private static final int ROUNDING_DIVISOR = 8;
    private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long WARN_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long RETRY_MILLIS = 1_000;
    private static final Logger LOG = LoggerFactory.getLogger(UnreadBudget.class);

    /** A call that the budget may end. */
    public interface Call {
        /** Ends the call at once and frees its unread responses. */
        void end(Refusal refusal);
    }

    private final long limitBytes;
    private final EventLoop loop;

    /** Accounts with unread or held responses whose calls may be ended. */
    private final Set<Account> holders = new LinkedHashSet<>();
    /** The key of both queues is the ticket, so they are in order of arrival. */
    private final NavigableMap<Long, Account> promptWaiting = new TreeMap<>();

    private final NavigableMap<Long, Account> othersWaiting = new TreeMap<>();
    private long lastTicket;
    private boolean newestIsNext;
    private long usedBytes;
    private long reservedBytes;
    private boolean serveScheduled;
    private boolean checkScheduled;
    private long endedCalls;
    private long warnedNanos;

    public UnreadBudget(long limitBytes, EventLoop loop) {
        this.limitBytes = limitBytes;
        this.loop = loop;
    }

    /** Memory that a message of this size takes until it is sent. */
    public static long footprint(long messageBytes) {
        return MESSAGE_BYTES + messageBytes + messageBytes / ROUNDING_DIVISOR;
    }

    /** Bytes of unread responses, plus the bytes that reads have reserved or hold. */
    public long usedBytes() {
        return usedBytes;
    }

    public long limitBytes() {
        return limitBytes;
    }

    /** @param call empty if the budget must never end the call */
    public Account open(Optional<Call> call) {
        return new Account(call, null);
    }

    /** A message of any size fits if the budget is otherwise unused. */
    private boolean fits(long bytes, boolean prompt) {
        if (reservedBytes > 0 && reservedBytes + bytes > limitBytes / RESERVATION_DIVISOR) {
            return false;
        }
        return usedBytes == 0 || usedBytes + bytes <= (prompt ? limitBytes : limitBytes - limitBytes / PROMPT_DIVISOR);
    }

    public Refusal refusal() {
        return new Refusal(
                Reason.OVERLOADED,
                "this node has " + usedBytes + " bytes of unread responses; the limit is " + limitBytes
                        + " (limits.max_unread_bytes); try again later, or give the node more memory",
                Map.of(),
                RETRY_MILLIS);
    }

    private static Refusal tooSlow(long bytes, long nanos) {
        return new Refusal(
                Reason.OVERLOADED,
                "this client has not read " + bytes + " bytes in " + TimeUnit.NANOSECONDS.toMillis(nanos)
                        + " ms, and others wait for the memory (limits.max_unread_bytes); retry when ready to read",
                Map.of(),
                RETRY_MILLIS);
    }

    private void serveSoon() {
        boolean anyWaits = !promptWaiting.isEmpty() || !othersWaiting.isEmpty();
        if (anyWaits && !serveScheduled) {
            serveScheduled = true;
            loop.execute(() -> {
                serveScheduled = false;
                servePrompt();
                serveOthers();
            });
        }
        if (anyWaits && !checkScheduled) {
            checkScheduled = true;
            loop.schedule(CHECK_INTERVAL_NANOS, () -> {
                checkScheduled = false;
                endOverdueCalls();
                serveSoon();
            });
        }
    }

    private void servePrompt() {
        for (int left = promptWaiting.size(); left > 0 && !promptWaiting.isEmpty(); left--) {
            Account next = promptWaiting.firstEntry().getValue();
            if (!fits(next.wantedBytes, true)) {
                return;
            }
            next.takeTurn();
        }
    }

    private void serveOthers() {
        for (int left = othersWaiting.size(); left > 0 && !othersWaiting.isEmpty(); left--) {
            Account next = (newestIsNext ? othersWaiting.lastEntry() : othersWaiting.firstEntry()).getValue();
            if (!fits(next.wantedBytes, false)) {
                return;
            }
            newestIsNext = !newestIsNext;
            next.takeTurn();
        }
    }

    /** Refuses calls that have waited too long, and ends slow calls until there is room for the waiting ones. */
    private void endOverdueCalls() {
        long now = loop.clock().nanoTime();
        List<Account> waiting = new ArrayList<>(promptWaiting.values());
        waiting.addAll(othersWaiting.values());
        long missing = usedBytes - (limitBytes - limitBytes / PROMPT_DIVISOR);
        for (Account account : waiting) {
            if (now - account.sinceNanos > MAX_WAIT_NANOS) {
                end(account, refusal(), now);
            } else {
                missing += account.wantedBytes;
            }
        }
        if (missing > 0) {
            for (Account account : slowHolders(now)) {
                missing -= account.occupiedBytes();
                end(account, tooSlow(account.occupiedBytes(), account.stalledNanos(now)), now);
                if (missing <= 0) {
                    break;
                }
            }
        }
    }

    /** The accounts of clients that read too slowly, the largest first. */
    private List<Account> slowHolders(long now) {
        return holders.stream()
                .filter(holder -> holder.isTooSlow(now))
                .sorted(Comparator.comparingLong(Account::occupiedBytes).reversed())
                .toList();
    }

    private void end(Account account, Refusal refusal, long now) {
        endedCalls++;
        if (endedCalls == 1 || now - warnedNanos > WARN_INTERVAL_NANOS) {
            warnedNanos = now;
            LOG.warn(
                    "clients read their responses too slowly; ended {} calls so far: {}",
                    endedCalls,
                    refusal.message());
        }
        account.call.orElseThrow().end(refusal);
    }

    /** The memory that one call uses or waits for. */
    public final class Account {
        private final Optional<Call> call;
        private long unreadBytes;
        private long ownReservedBytes;
        private long wantedBytes;
        private Runnable onTurn = () -> {};
        private boolean hasTurn;

        /** The key in its queue; 0 while the call does not wait. */
        private long ticket;

        private boolean prompt;
        private boolean closed;
        /** When the oldest unread response was sent, or when the call began to wait. */
        private long sinceNanos;

        /** The account that is charged for this one's responses: that of its stream, or this one. */
        private final Account stream;

        private long heldBytes;
        private long heldSinceNanos;

        private Account(Optional<Call> call, @Nullable Account stream) {
            this.call = call;
            this.stream = stream == null ? this : stream;
        }

        /** Opens an account with which one lane of this stream reserves and waits. The lane must close it. */
        public Account openLane(Call lane) {
            return new Account(Optional.of(lane), this);
        }

        /** Sets the bytes that the call keeps for responses that it has not sent yet. This counts as progress. */
        public void hold(long bytes) {
            if (!closed) {
                usedBytes += bytes - heldBytes;
                heldBytes = bytes;
                heldSinceNanos = loop.clock().nanoTime();
                onChanged();
            }
        }

        /** Whether half of the budget would still be free after these bytes. */
        public boolean canSpare(long bytes) {
            return usedBytes + bytes <= limitBytes / 2;
        }

        /** The refusal for an answer that is not admitted. */
        public Refusal overloaded() {
            return refusal();
        }

        /** Whether an answer of this size may be sent at once. */
        public boolean admits(long bytes) {
            return usedBytes == heldBytes || usedBytes + bytes <= limitBytes + limitBytes / PROMPT_DIVISOR;
        }

        /**
         * Reserves room for the next responses. This replaces a smaller reservation.
         *
         * @param retry runs when the call should try again, if there is no room now
         * @return whether the room is reserved
         */
        public boolean reserve(long bytes, Runnable retry) {
            if (bytes <= ownReservedBytes) {
                return true;
            }
            cancelReservation();
            if (closed) {
                return false;
            }
            NavigableMap<Long, Account> queue = stream.prompt ? promptWaiting : othersWaiting;
            if ((hasTurn || queue.isEmpty()) && fits(bytes, stream.prompt)) {
                ownReservedBytes = bytes;
                reservedBytes += bytes;
                usedBytes += bytes;
                return true;
            }
            wantedBytes = bytes;
            onTurn = retry;
            if (ticket == 0) {
                ticket = ++lastTicket;
                queue.put(ticket, this);
                sinceNanos = loop.clock().nanoTime();
            }
            serveSoon();
            return false;
        }

        /** Whether the call waits for its turn. */
        public boolean isWaiting() {
            return ticket != 0;
        }

        private void takeTurn() {
            leaveQueue();
            hasTurn = true;
            onTurn.run();
            hasTurn = false;
        }

        private void leaveQueue() {
            promptWaiting.remove(ticket);
            othersWaiting.remove(ticket);
            ticket = 0;
        }

        /** Frees the reserved room that was not used. */
        public void cancelReservation() {
            if (ownReservedBytes > 0) {
                usedBytes -= ownReservedBytes;
                reservedBytes -= ownReservedBytes;
                ownReservedBytes = 0;
                serveSoon();
            }
        }

        /** Charges a message that was handed to the socket. */
        public void sent(long bytes) {
            if (closed) {
                return;
            }
            if (unreadBytes == 0) {
                sinceNanos = loop.clock().nanoTime();
                call.ifPresent(mayEnd -> holders.add(this));
            }
            long reserved = Math.min(ownReservedBytes, bytes);
            ownReservedBytes -= reserved;
            reservedBytes -= reserved;
            unreadBytes += bytes;
            usedBytes += bytes - reserved;
            serveSoon();
        }

        public boolean hasUnread() {
            return unreadBytes > 0;
        }

        /** Called when the client has read everything. */
        public void onAllRead() {
            if (unreadBytes > 0) {
                prompt = loop.clock().nanoTime() - sinceNanos <= GRACE_NANOS;
                release();
            }
        }

        /** Frees all memory of a call that has ended. */
        public void close() {
            hold(0);
            closed = true;
            leaveQueue();
            cancelReservation();
            release();
        }

        private void release() {
            if (unreadBytes > 0) {
                usedBytes -= unreadBytes;
                unreadBytes = 0;
                onChanged();
            }
        }

        private void onChanged() {
            if (occupiedBytes() > 0 && call.isPresent()) {
                holders.add(this);
            } else {
                holders.remove(this);
            }
            serveSoon();
        }

        private long occupiedBytes() {
            return unreadBytes + heldBytes;
        }

        private long stalledNanos(long now) {
            return now - (unreadBytes > 0 ? sinceNanos : heldSinceNanos);
        }

        private boolean isTooSlow(long now) {
            long needed = GRACE_NANOS + occupiedBytes() * TimeUnit.SECONDS.toNanos(1) / MIN_BYTES_PER_SECOND;
            return stalledNanos(now) > Math.min(needed, MAX_READ_NANOS);
        }
    }
}

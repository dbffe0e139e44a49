/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.consumer;

import io.quorate.client.QuorateException;
import io.quorate.client.internal.reader.Turns;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Passes news between the client's loop and the polling thread of one consumer. Thread-safe. */
public final class Inbox {
    private final Turns<Cursor> turns = new Turns<>();
    private final Queue<Claim> changed = new ConcurrentLinkedQueue<>();
    private volatile Optional<List<Claim>> complete = Optional.empty();
    private volatile Optional<QuorateException> failure = Optional.empty();
    /** When the application last got the thread; empty while the thread waits for records. */
    private volatile OptionalLong busySinceNanos;

    /** When the oldest work of a {@link Dispatcher} began that is still under way. */
    private volatile OptionalLong workingSinceNanos = OptionalLong.empty();

    public Inbox(long nowNanos) {
        busySinceNanos = OptionalLong.of(nowNanos);
    }

    /** Posts a new claim, or a new state of a claim. An earlier claim of the same partition must have ended. */
    public synchronized void post(Claim claim, Claim.State state) {
        claim.enter(state);
        changed.add(claim);
        wake();
    }

    /** Makes several posts, of which the polling thread sees all or none. */
    public synchronized void together(Runnable posts) {
        posts.run();
    }

    /** @param claims all claims of the consumer; empty while further ones are on their way */
    public void setComplete(Optional<List<Claim>> claims) {
        complete = claims;
    }

    /** Every further poll throws this error. */
    public void fail(QuorateException error) {
        failure = Optional.of(error);
        wake();
    }

    public void wake() {
        turns.wake();
    }

    /** How long the application has not asked for records, or has been working on one record. */
    public long busyNanos(long nowNanos) {
        return Math.max(nowNanos - busySinceNanos.orElse(nowNanos), nowNanos - workingSinceNanos.orElse(nowNanos));
    }

    void setWorkingSince(OptionalLong nanos) {
        workingSinceNanos = nanos;
    }

    void setBusySince(OptionalLong nanos) {
        busySinceNanos = nanos;
    }

    synchronized void drainTo(Set<Claim> claims) {
        while (!changed.isEmpty()) {
            claims.add(changed.remove());
        }
    }

    Turns<Cursor> turns() {
        return turns;
    }

    Optional<List<Claim>> complete() {
        return complete;
    }

    Optional<QuorateException> failure() {
        return failure;
    }
}

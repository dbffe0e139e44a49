/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.consumer;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/** The partitions that one member believes it may work on, and until when. The member writes it, checkers read it. */
final class Lease {
    private final String memberId;
    /** The fencing token of each held partition, by the partition's group id. */
    private final Map<Long, Long> tokens = new TreeMap<>();

    private long joinedNanos = Long.MAX_VALUE;
    private long untilNanos;

    Lease(String memberId) {
        this.memberId = memberId;
    }

    void renew(long nowNanos, long endNanos) {
        joinedNanos = Math.min(joinedNanos, nowNanos);
        untilNanos = Math.max(untilNanos, endNanos);
    }

    /** The member gives up the rest of its lease, before it asks to leave. */
    void end() {
        untilNanos = 0;
    }

    void hold(long groupId, long token) {
        tokens.put(groupId, token);
    }

    void release(long groupId) {
        tokens.remove(groupId);
    }

    Map<Long, Long> tokens() {
        return Collections.unmodifiableMap(tokens);
    }

    boolean hasJoined() {
        return joinedNanos != Long.MAX_VALUE;
    }

    /** Whether the member was surely in its group during all of this time. A membership has no holes. */
    boolean covers(long fromNanos, long toNanos) {
        return joinedNanos <= fromNanos && toNanos < untilNanos;
    }

    @Override
    public String toString() {
        return memberId;
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.replica;

/** Limits the bytes of appends that a node has accepted and not yet answered (promise P9). Event loop only. */
public final class InflightBudget {
    private final long limitBytes;
    private long usedBytes;

    public InflightBudget(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    /** Whether there is room for {@code bytes} more. An append of any size fits if no other is under way. */
    public boolean admits(long bytes) {
        return usedBytes == 0 || usedBytes + bytes <= limitBytes;
    }

    public void take(long bytes) {
        usedBytes += bytes;
    }

    public void giveBack(long bytes) {
        usedBytes -= bytes;
        if (usedBytes < 0) {
            throw new IllegalStateException("gave back more in-flight bytes than were taken: " + usedBytes);
        }
    }

    public long usedBytes() {
        return usedBytes;
    }

    public long limitBytes() {
        return limitBytes;
    }
}

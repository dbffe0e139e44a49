/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.reader;

import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.internal.net.Arguments;
import io.quorate.client.internal.route.Cluster;
import io.quorate.client.internal.route.PartitionOffsets;
import io.quorate.client.internal.route.ReadSource;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Where a read begins.
 *
 * @param offset  of the first record
 * @param proven  whether the cluster itself has named the offset; then a node that does not know it yet will soon
 * @param groupId of the partition that has named the offset; 0: none has
 * @param lastGeneration of the record before the offset; 0: unknown
 * @param sweptOffset the application holds no value that a tombstone below it deletes; empty if it holds no records
 * @param stableOffset where an open transaction has ended the log when the offset was named; empty if none is known
 */
public record ReadStart(
        long offset,
        boolean proven,
        long groupId,
        long lastGeneration,
        OptionalLong sweptOffset,
        OptionalLong stableOffset) {
    public ReadStart(long offset, boolean proven, long groupId) {
        this(offset, proven, groupId, 0, OptionalLong.empty(), OptionalLong.empty());
    }

    /** The start of a reader that goes on after a record of this generation. */
    public ReadStart after(long generation) {
        return new ReadStart(offset, proven, groupId, generation, OptionalLong.of(0), stableOffset);
    }

    /** An offset that the caller has chosen. It holds for any topic of the given name. */
    static ReadStart named(long offset) {
        return new ReadStart(offset, false, 0);
    }

    /** Finds the offset for a position, if necessary by asking the cluster. Any thread. */
    public static CompletableFuture<ReadStart> at(
            Position position, Cluster cluster, String topic, int partition, ReadSource source) {
        Arguments.requireNotNegative("partition", partition);
        if (position instanceof Position.Offset named) {
            return CompletableFuture.completedFuture(named(named.offset()));
        }
        if (position instanceof Position.Since since) {
            return PartitionOffsets.since(cluster, topic, partition, since.millis(), source)
                    .thenApply(found -> new ReadStart(found.response().getOffset(), true, found.groupId()));
        }
        return PartitionOffsets.tail(cluster, topic, partition, source).thenApply(tail -> {
            long offset = position instanceof Position.Earliest
                    ? tail.response().getLowWatermark()
                    : PartitionOffsets.endOf(tail.response());
            boolean isAtEnd = offset == tail.response().getHighWatermark();
            return new ReadStart(
                    offset,
                    true,
                    tail.groupId(),
                    isAtEnd ? tail.response().getLastGeneration() : 0,
                    OptionalLong.empty(),
                    tail.response().hasStableOffset()
                            ? OptionalLong.of(tail.response().getStableOffset())
                            : OptionalLong.empty());
        });
    }
}

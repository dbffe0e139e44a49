/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.route;

import io.quorate.v1.FindOffsetRequest;
import io.quorate.v1.FindOffsetResponse;
import io.quorate.v1.GetTailRequest;
import io.quorate.v1.GetTailResponse;
import io.quorate.v1.LogServiceGrpc;
import java.util.concurrent.CompletableFuture;

/**
 * Asks a partition for offsets: where its log begins and ends, and which record was the first since a time. Any thread.
 */
public final class PartitionOffsets {
    private PartitionOffsets() {}

    /** The low-water mark and the high-water mark. */
    public static CompletableFuture<PartitionRequest.Answered<GetTailResponse>> tail(
            Cluster cluster, String topic, int partition, ReadSource source) {
        return PartitionRequest.ask(
                cluster,
                topic,
                partition,
                source,
                LogServiceGrpc.getGetTailMethod(),
                groupId -> GetTailRequest.newBuilder()
                        .setConsistency(source.onTheWire())
                        .setTopic(topic)
                        .setPartition(partition)
                        .setGroupId(groupId)
                        .build());
    }

    /** The first kept record that was appended at this time or later. */
    public static CompletableFuture<PartitionRequest.Answered<FindOffsetResponse>> since(
            Cluster cluster, String topic, int partition, long appendTimeMillis, ReadSource source) {
        return PartitionRequest.ask(
                cluster,
                topic,
                partition,
                source,
                LogServiceGrpc.getFindOffsetMethod(),
                groupId -> FindOffsetRequest.newBuilder()
                        .setTopic(topic)
                        .setPartition(partition)
                        .setGroupId(groupId)
                        .setAppendTimeMs(appendTimeMillis)
                        .setConsistency(source.onTheWire())
                        .build());
    }
}

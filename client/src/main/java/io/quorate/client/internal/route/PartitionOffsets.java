/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.route;

import io.quorate.v1.FindOffsetRequest;
import io.quorate.v1.FindOffsetResponse;
import io.quorate.v1.GetTailRequest;
import io.quorate.v1.GetTailResponse;
import io.quorate.v1.LogServiceGrpc;
import io.quorate.v1.TrimRequest;
import io.quorate.v1.TrimResponse;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;

/**
 * Asks a partition for offsets: where its log begins and ends, and which record was the first since a time. It also
 * moves the beginning. Any thread.
 */
public final class PartitionOffsets {
    private PartitionOffsets() {}

    /** The low-water mark and the high-water mark. */
    public static CompletableFuture<PartitionRequest.Answered<GetTailResponse>> tail(
            Cluster cluster, String topic, int partition, ReadSource source) {
        PartitionRequest.Maker<GetTailRequest> maker = (groupId, level) -> {
            GetTailRequest.Builder request = GetTailRequest.newBuilder()
                    .setTopic(topic)
                    .setPartition(partition)
                    .setGroupId(groupId)
                    .setCommitted(level.isCommitted());
            level.fill(cluster, groupId, request::setConsistency, request::setSessionToken, request::setMaxStalenessMs);
            return request.build();
        };
        return PartitionRequest.ask(cluster, topic, partition, source, LogServiceGrpc.getGetTailMethod(), maker)
                .thenApply(noted(
                        cluster,
                        GetTailResponse::getLowWatermark,
                        PartitionOffsets::endOf,
                        GetTailResponse::getLastGeneration));
    }

    /** The offset at which the log ends for the reader that has asked. */
    public static long endOf(GetTailResponse tail) {
        return tail.hasStableOffset() ? tail.getStableOffset() : tail.getHighWatermark();
    }

    /** The first kept record that was appended at this time or later. */
    public static CompletableFuture<PartitionRequest.Answered<FindOffsetResponse>> since(
            Cluster cluster, String topic, int partition, long appendTimeMillis, ReadSource source) {
        PartitionRequest.Maker<FindOffsetRequest> maker = (groupId, level) -> {
            FindOffsetRequest.Builder request = FindOffsetRequest.newBuilder()
                    .setTopic(topic)
                    .setPartition(partition)
                    .setGroupId(groupId)
                    .setAppendTimeMs(appendTimeMillis)
                    .setCommitted(level.isCommitted());
            level.fill(cluster, groupId, request::setConsistency, request::setSessionToken, request::setMaxStalenessMs);
            return request.build();
        };
        return PartitionRequest.ask(cluster, topic, partition, source, LogServiceGrpc.getFindOffsetMethod(), maker)
                .thenApply(noted(
                        cluster,
                        FindOffsetResponse::getLowWatermark,
                        found -> found.hasStableOffset() ? found.getStableOffset() : found.getHighWatermark(),
                        FindOffsetResponse::getLastGeneration));
    }

    /** Deletes the records below the offset. */
    public static CompletableFuture<TrimResponse> trim(Cluster cluster, String topic, int partition, long offset) {
        PartitionRequest.Maker<TrimRequest> maker = (groupId, level) -> TrimRequest.newBuilder()
                .setTopic(topic)
                .setPartition(partition)
                .setGroupId(groupId)
                .setBeforeOffset(offset)
                .build();
        return PartitionRequest.change(cluster, topic, partition, LogServiceGrpc.getTrimMethod(), maker)
                .thenApply(noted(
                        cluster,
                        TrimResponse::getLowWatermark,
                        TrimResponse::getHighWatermark,
                        TrimResponse::getGeneration))
                .thenApply(PartitionRequest.Answered::response);
    }

    /** Tells the session the watermarks of an answer. */
    static <R> UnaryOperator<PartitionRequest.Answered<R>> noted(
            Cluster cluster, ToLongFunction<R> low, ToLongFunction<R> high, ToLongFunction<R> generation) {
        return answer -> {
            cluster.session()
                    .saw(
                            answer.groupId(),
                            low.applyAsLong(answer.response()),
                            high.applyAsLong(answer.response()),
                            generation.applyAsLong(answer.response()));
            return answer;
        };
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc.log;

import io.grpc.stub.StreamObserver;
import io.quorate.node.api.Freshness;
import io.quorate.node.api.LatestValue;
import io.quorate.node.api.Marks;
import io.quorate.node.api.Result;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.door.access.Grant;
import io.quorate.node.protocol.rpc.Answers;
import io.quorate.node.protocol.rpc.CurrentCall;
import io.quorate.node.protocol.rpc.PayloadBytes;
import io.quorate.node.protocol.rpc.Requests;
import io.quorate.node.protocol.rpc.Requests.InvalidRequestException;
import io.quorate.v1.GetValueRequest;
import io.quorate.v1.GetValueResponse;
import io.quorate.v1.ReadRecord;
import io.quorate.wire.Partitioner;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Consumer;

/** Serves one GetValue. Event loop only. */
final class ValueCall {
    private final GetValueRequest request;
    private final StreamObserver<GetValueResponse> client;
    private final Grant grant = CurrentCall.grant();
    private final CallSession session;
    private final Freshness freshness;

    /** Partition 0 if the key is to choose one. */
    private final TopicPartition named;

    ValueCall(LogContext context, GetValueRequest request, StreamObserver<GetValueResponse> client)
            throws InvalidRequestException {
        if (!request.hasKey()) {
            throw new InvalidRequestException("key", "is required; it may be empty");
        }
        if (request.getGroupId() != 0 && !request.hasPartition()) {
            throw new InvalidRequestException("group_id", "is that of one partition; set both, or leave it out");
        }
        this.request = request;
        this.client = client;
        this.named = Requests.partition(request.getTopic(), request.getPartition(), request.getGroupId());
        this.session = CallSession.ofRead(
                context, request.getConsistency(), request.hasSessionToken(), request.getSessionToken());
        this.freshness = ReadRequests.freshness(
                request.getConsistency(), session, request.hasMaxStalenessMs(), request.getMaxStalenessMs());
    }

    void start() {
        Answers.whenKnown(grant.node(), named, session.token(), client, () -> {
            if (request.hasPartition()) {
                lookUp();
            } else {
                // The key may have been written to a partition that this node has not heard of yet.
                Answers.whenFresh(grant.node(), 0, maxStalenessMillis(), client, this::lookUp);
            }
        });
    }

    private OptionalLong maxStalenessMillis() {
        return switch (freshness.consistency()) {
            case LOCAL, SESSION -> OptionalLong.empty();
            case BOUNDED -> OptionalLong.of(freshness.maxStalenessMillis());
            case LEADER, UNCONFIRMED_LEADER, LINEARIZABLE_ANY_REPLICA -> OptionalLong.of(0);
        };
    }

    private void lookUp() {
        Consumer<Result<GetValueResponse>> answer = result -> Answers.send(client, result, response -> response);
        grant.node().partitionCounts(named.topic()).orRefuse(answer, counts -> {
            byte[] key = request.getKey().toByteArray();
            TopicPartition partition = request.hasPartition()
                    ? named
                    : new TopicPartition(named.topic(), Partitioner.partition(key, counts.get(0)));
            grant.node()
                    .getValue(
                            partition,
                            key,
                            freshness,
                            found -> answer.accept(found.map(value -> responseOf(value, partition, key, counts))));
        });
    }

    private GetValueResponse responseOf(LatestValue value, TopicPartition partition, byte[] key, List<Integer> counts) {
        Marks marks = value.marks();
        GetValueResponse.Builder response = GetValueResponse.newBuilder()
                .setPartition(partition.partition())
                .setNextOffset(value.nextOffset())
                .setGroupId(marks.groupId())
                .setPartitionCount(counts.get(0))
                .setLowWatermark(marks.lowWatermark())
                .setHighWatermark(marks.highWatermark());
        counts.stream()
                .skip(1)
                .map(count -> Partitioner.partition(key, count))
                .filter(earlier -> earlier != partition.partition())
                .distinct()
                .forEach(response::addEarlierPartitions);
        value.found().map(this::recordOf).ifPresent(response::setRecord);
        if (marks.lastGeneration() > 0) {
            response.setLastGeneration(marks.lastGeneration());
        }
        session.extend(marks, response::setSessionToken);
        marks.stalenessMillis().ifPresent(response::setStalenessMs);
        grant.caller().tenant().onRead(response.getRecord().getSerializedSize());
        return response.build();
    }

    private ReadRecord recordOf(LatestValue.Found found) {
        return ReadRecord.newBuilder()
                .setOffset(found.offset())
                .setKey(request.getKey())
                .setValue(PayloadBytes.toByteString(found.value()))
                .addAllHeaders(
                        found.headers().stream().map(BatchDecoder::headerOf).toList())
                .setTimestampMs(found.timestampMillis())
                .setAppendTimeMs(found.appendTimeMillis())
                .setGeneration(found.generation())
                .build();
    }
}

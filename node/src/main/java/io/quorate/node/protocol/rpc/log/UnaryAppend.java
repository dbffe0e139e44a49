/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc.log;

import io.grpc.stub.StreamObserver;
import io.quorate.node.api.AppendListener;
import io.quorate.node.api.AppendTarget;
import io.quorate.node.api.NodeApi;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.door.quota.Tenant;
import io.quorate.node.protocol.rpc.Answers;
import io.quorate.node.protocol.rpc.CurrentCall;
import io.quorate.node.protocol.rpc.ErrorMapping;
import io.quorate.node.protocol.rpc.Requests;
import io.quorate.node.protocol.rpc.Requests.InvalidRequestException;
import io.quorate.v1.AppendRequest;
import io.quorate.v1.AppendResponse;
import io.quorate.wire.BatchHeader;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Serves one Append: hands its batch to the partition and sends the outcome to the client. Event loop only.
 *
 * <p>A node of a release before feature level 1 ignores a condition, and the producer id of plain records. This call has
 * no handshake that could tell the client so. Two rules keep a client from relying on those fields in such a cluster: a
 * conditional batch must have version 2, and plain records with either field need the feature level.
 */
final class UnaryAppend implements AppendListener {
    /** A node that has just started may learn the feature level a moment later. */
    private static final long FEATURE_RETRY_MILLIS = 250;

    private final Tenant tenant = CurrentCall.caller().tenant();
    private final IncomingBatch.Receipt receipt;
    private final StreamObserver<AppendResponse> client;
    private int chargedBytes;

    private UnaryAppend(IncomingBatch.Receipt receipt, StreamObserver<AppendResponse> client) {
        this.receipt = receipt;
        this.client = client;
    }

    static void serve(LogContext context, AppendRequest request, StreamObserver<AppendResponse> client)
            throws InvalidRequestException {
        NodeApi node = context.api();
        TopicPartition partition = Requests.partition(request.getTopic(), request.getPartition(), request.getGroupId());
        OptionalLong generation = Requests.optional(request.hasGeneration(), "generation", request.getGeneration());
        IncomingBatch batch = IncomingBatch.of(request, context);
        checkCombination(request, batch);
        if (!context.waiting().admits(batch) && wouldWait(node, partition)) {
            throw new InvalidRequestException(WaitingAppends.refusal());
        }
        UnaryAppend append = new UnaryAppend(batch.receipt(0), client);
        boolean needsFeature = isProtectedPlain(request);
        Consumer<AppendTarget> handOver = target -> {
            if (needsFeature && node.maxBatchVersion() < BatchHeader.VERSION_2) {
                append.onRefused(notEnabled());
            } else {
                append.chargeAndAppend(batch, target);
            }
        };
        context.waiting().add(batch);
        node.whenKnown(partition, refusal -> {
            context.waiting().remove(batch);
            Answers.unlessRefused(refusal, append::onRefused, () -> node.openAppend(partition, generation)
                    .ifOkOrElse(handOver, append::onRefused));
        });
    }

    private void chargeAndAppend(IncomingBatch batch, AppendTarget target) {
        tenant.admitAppend(receipt.sizeBytes()).ifPresentOrElse(this::onRefused, () -> {
            chargedBytes = receipt.sizeBytes();
            batch.appendTo(target, this);
        });
    }

    /** Whether the request has plain records with a producer id or a condition. */
    private static boolean isProtectedPlain(AppendRequest request) {
        return request.hasRecords() && (request.getRecords().getProducerId() != 0 || request.hasExpectedNextOffset());
    }

    private static void checkCombination(AppendRequest request, IncomingBatch batch) throws InvalidRequestException {
        if (request.hasRecords() && request.hasTriedSinceOffset() && !isProtectedPlain(request)) {
            throw new InvalidRequestException(
                    "tried_since_offset",
                    "these `records` cannot be recognised as duplicates; give them a `producer_id`");
        }
        if (request.hasBatch() && request.hasExpectedNextOffset() && !BatchDecoder.isVersion2(batch.payload())) {
            throw new InvalidRequestException(
                    "expected_next_offset",
                    "needs plain `records` or a `batch` of version 2; send version 1 in a session");
        }
    }

    /**
     * Whether a request for this partition would wait for the metadata leader. The node may keep the callback for a
     * while, so it must not refer to the batch.
     */
    private static boolean wouldWait(NodeApi node, TopicPartition partition) {
        AtomicBoolean answered = new AtomicBoolean();
        node.whenKnown(partition, refusal -> answered.set(true));
        return !answered.get();
    }

    private static Refusal notEnabled() {
        return Refusal.of(
                        Reason.FEATURE_NOT_ENABLED,
                        "plain records with a producer id or a condition need feature level 1, because older nodes would ignore both; finish the upgrade of all nodes")
                .retryAfter(FEATURE_RETRY_MILLIS);
    }

    @Override
    public void onCommitted(long baseOffset, long generation, boolean duplicate) {
        tenant.onAnswered(chargedBytes);
        Answers.send(
                client,
                AppendResponse.newBuilder()
                        .setResult(receipt.committedAt(baseOffset, generation, duplicate))
                        .build());
    }

    @Override
    public void onRefused(Refusal refusal) {
        tenant.onAnswered(chargedBytes);
        client.onError(ErrorMapping.withRetryable(refusal, refusal.retryMayHelp(receipt.idempotent())));
    }
}

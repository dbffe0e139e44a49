/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc.log;

import com.google.protobuf.ByteString;
import io.quorate.node.api.AppendListener;
import io.quorate.node.api.AppendTarget;
import io.quorate.node.protocol.rpc.PayloadBytes;
import io.quorate.node.protocol.rpc.Requests;
import io.quorate.node.protocol.rpc.Requests.InvalidRequestException;
import io.quorate.node.protocol.rpc.UnparsedRecords;
import io.quorate.raft.log.Payload;
import io.quorate.v1.AppendRequest;
import io.quorate.v1.AppendResult;
import io.quorate.v1.AppendSessionBatch;
import io.quorate.v1.Durability;
import java.util.OptionalLong;

/** A batch from a request, encoded and ready for its partition. The partition verifies the bytes. */
record IncomingBatch(Payload payload, OptionalLong triedSince, OptionalLong expectedNextOffset) {
    /** More than the other fields of any honest message take. */
    private static final int MAX_ENVELOPE_BYTES = 1 << 10;

    /**
     * The facts about a batch that its answer needs. They do not keep the bytes alive.
     *
     * @param idempotent whether the batch has a producer id
     */
    record Receipt(long requestId, int sizeBytes, int recordCount, boolean idempotent) {
        AppendResult committedAt(long baseOffset, long generation, boolean duplicate) {
            return AppendResult.newBuilder()
                    .setRequestId(requestId)
                    .setBaseOffset(baseOffset)
                    .setNextOffset(baseOffset + recordCount)
                    .setGeneration(generation)
                    .setDuplicate(duplicate)
                    .setDurability(Durability.DURABILITY_QUORUM_FSYNC)
                    .build();
        }
    }

    static IncomingBatch of(AppendRequest request, LogContext context) throws InvalidRequestException {
        Payload payload =
                switch (request.getContentCase()) {
                    case BATCH -> share(request.getBatch());
                    case RECORDS -> PlainBatch.encode(request.getRecords(), UnparsedRecords.of(request), context);
                    case CONTENT_NOT_SET ->
                        throw new InvalidRequestException("content", "set `records` or an encoded `batch`");
                };
        return new IncomingBatch(
                payload,
                Requests.optional(request.hasTriedSinceOffset(), "tried_since_offset", request.getTriedSinceOffset()),
                Requests.optional(
                        request.hasExpectedNextOffset(), "expected_next_offset", request.getExpectedNextOffset()));
    }

    static IncomingBatch of(AppendSessionBatch request, LogContext context) throws InvalidRequestException {
        if (request.hasRecords() && !request.getBatch().isEmpty()) {
            throw new InvalidRequestException("records", "set `records` or an encoded `batch`, not both");
        }
        return new IncomingBatch(
                request.hasRecords()
                        ? PlainBatch.encode(request.getRecords(), ByteString.EMPTY, context)
                        : share(request.getBatch()),
                Requests.optional(request.hasTriedSinceOffset(), "tried_since_offset", request.getTriedSinceOffset()),
                Requests.optional(
                        request.hasExpectedNextOffset(), "expected_next_offset", request.getExpectedNextOffset()));
    }

    /** A batch keeps its whole array alive, but budgets count only the batch. So a padded message is not shared. */
    private static Payload share(ByteString batch) {
        Payload shared = PayloadBytes.toPayload(batch);
        return shared.array().length - shared.size() <= MAX_ENVELOPE_BYTES ? shared : Payload.wrap(batch.toByteArray());
    }

    Receipt receipt(long requestId) {
        return PayloadBytes.headerOf(payload)
                .map(header -> new Receipt(requestId, payload.size(), header.recordCount(), header.producerId() != 0))
                .orElseGet(() -> new Receipt(requestId, payload.size(), 0, false));
    }

    void appendTo(AppendTarget target, AppendListener listener) {
        target.append(payload, triedSince, expectedNextOffset, listener);
    }
}

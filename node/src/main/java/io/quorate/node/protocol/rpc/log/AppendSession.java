/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc.log;

import static java.util.Objects.requireNonNull;

import io.quorate.node.api.AppendListener;
import io.quorate.node.api.AppendTarget;
import io.quorate.node.api.NodeApi;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.cluster.security.Operation;
import io.quorate.node.door.access.Permit;
import io.quorate.node.door.access.Right;
import io.quorate.node.door.quota.Tenant;
import io.quorate.node.protocol.rpc.Answers;
import io.quorate.node.protocol.rpc.CurrentCall;
import io.quorate.node.protocol.rpc.Requests;
import io.quorate.node.protocol.rpc.Requests.InvalidRequestException;
import io.quorate.v1.AppendSessionBatch;
import io.quorate.v1.AppendSessionOpen;
import io.quorate.v1.AppendSessionOpened;
import io.quorate.v1.AppendSessionResponse;
import io.quorate.v1.Watermarks;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Appends one client's batches to one partition, and collects the answers in order. The first refusal ends the session.
 * Event loop only.
 *
 * <pre>
 *     NEW --open--> OPENING --topic known--> OPEN --drained and all answered--> ENDED
 *     any --refusal, cancellation--> ENDED
 * </pre>
 */
final class AppendSession {
    static final long MAX_UNANSWERED_BYTES = 8 << 20;
    static final int MAX_UNANSWERED_BATCHES = 256;

    private static final long RETRY_MILLIS = 20;

    /** The stream or lane that carries a session. It sends the remaining answers before it reports the end. */
    interface Outlet {
        /** There is something for {@link AppendSession#takeAnswers}. */
        void onAnswers();

        void onFinished();

        /** @param retryable whether it is safe and useful to send all batches without a result again */
        void onRefused(Refusal refusal, boolean retryable);
    }

    private enum State {
        NEW,
        OPENING,
        OPEN,
        ENDED
    }

    private record Opened(TopicPartition partition, AppendTarget target) {}

    private record Early(IncomingBatch batch, Pending pending) {}

    private final Tenant tenant = CurrentCall.caller().tenant();
    private final LogContext context;
    private final Outlet outlet;
    private final Permit permit = new Permit(CurrentCall.caller(), this::drainThenRefuse, this::owesResults);

    /** Batches that arrived while the session was opening. */
    private final ArrayDeque<Early> early = new ArrayDeque<>(0);

    private State state = State.NEW;
    private @Nullable Opened opened;

    /** True once the session takes no more batches. */
    private boolean draining;

    /** Ends a draining session after its last answer; null if it ends well. */
    private @Nullable Refusal finalRefusal;

    private long lastRequestId = -1;
    private int unansweredBatches;
    private long unansweredBytes;

    /** Unanswered batches without a producer id that the partition has got. A retry could append them twice. */
    private int unrepeatableBatches;

    private AppendSessionResponse.Builder answers = AppendSessionResponse.newBuilder();

    AppendSession(LogContext context, Outlet outlet) {
        this.context = context;
        this.outlet = outlet;
    }

    boolean isNew() {
        return state == State.NEW;
    }

    /** Whether the session could hand another batch to its partition now. */
    boolean wantsBatch() {
        return state == State.OPEN && !draining && hasRoom();
    }

    private boolean owesResults() {
        return unansweredBatches + answers.getResultsCount() > 0;
    }

    private boolean hasRoom() {
        return unansweredBytes < MAX_UNANSWERED_BYTES
                && unansweredBatches + answers.getResultsCount() < MAX_UNANSWERED_BATCHES;
    }

    void open(AppendSessionOpen open) {
        try {
            TopicPartition partition = Requests.partition(open.getTopic(), open.getPartition(), open.getGroupId());
            OptionalLong generation = Requests.optional(open.hasGeneration(), "generation", open.getGeneration());
            state = State.OPENING;
            NodeApi node = context.api();
            permit.request(
                    Right.topic(Operation.WRITE, open.getTopic()),
                    refusal -> Answers.unlessRefused(refusal, this::refuse, () -> lookUp(node, partition, generation)));
        } catch (InvalidRequestException invalid) {
            refuse(invalid.refusal());
        }
    }

    private void lookUp(NodeApi node, TopicPartition partition, OptionalLong generation) {
        node.whenKnown(
                partition,
                refusal -> Answers.unlessRefused(refusal, this::refuse, () -> onKnown(partition, generation)));
    }

    private void onKnown(TopicPartition partition, OptionalLong generation) {
        if (state == State.OPENING) {
            context.api()
                    .openAppend(partition, generation)
                    .ifOkOrElse(target -> onOpened(partition, target), this::refuse);
        }
    }

    private void onOpened(TopicPartition partition, AppendTarget target) {
        opened = new Opened(partition, target);
        state = State.OPEN;
        answers.setOpened(AppendSessionOpened.newBuilder()
                .setGeneration(target.generation())
                .setNextOffset(target.nextOffset())
                .setMaxBatchVersion(context.api().maxBatchVersion()));
        outlet.onAnswers();
        while (!early.isEmpty()) {
            Early next = early.remove();
            context.waiting().remove(next.batch());
            handOver(next.batch(), next.pending());
        }
        finishIfDrained();
    }

    void append(AppendSessionBatch request) {
        if (draining || state == State.ENDED) {
            return;
        }
        long requestId = request.getRequestId();
        if (requestId <= lastRequestId) {
            String after = lastRequestId < 0 ? "" : " after " + lastRequestId;
            refuse(Requests.invalid(
                    "request_id",
                    "must ascend within a session and stay below 2^63, was " + Long.toUnsignedString(requestId)
                            + after));
            return;
        }
        lastRequestId = requestId;
        try {
            accept(requestId, IncomingBatch.of(request, context));
        } catch (InvalidRequestException invalid) {
            // The earlier batches get their results first, so that the refusal is about the first batch without one.
            drainThenRefuse(invalid.refusal().with("request_id", requestId));
        }
    }

    private void accept(long requestId, IncomingBatch batch) throws InvalidRequestException {
        if (!hasRoom()) {
            throw new InvalidRequestException(tooManyUnanswered());
        }
        if (state == State.OPENING && !context.waiting().admits(batch)) {
            throw new InvalidRequestException(WaitingAppends.refusal());
        }
        Optional<Refusal> overQuota = tenant.admitBatch(batch.payload().size());
        if (overQuota.isPresent()) {
            throw new InvalidRequestException(overQuota.get());
        }
        Pending pending = new Pending(batch.receipt(requestId));
        unansweredBatches++;
        unansweredBytes += batch.payload().size();
        if (state == State.OPENING) {
            context.waiting().add(batch);
            early.add(new Early(batch, pending));
        } else {
            handOver(batch, pending);
        }
    }

    private Refusal tooManyUnanswered() {
        return Refusal.of(
                        Reason.OVERLOADED,
                        "this session has " + (unansweredBatches + answers.getResultsCount()) + " batches and "
                                + unansweredBytes + " bytes without a result; the limits are " + MAX_UNANSWERED_BATCHES
                                + " and " + MAX_UNANSWERED_BYTES + ", so wait for results")
                .retryAfter(RETRY_MILLIS);
    }

    private void handOver(IncomingBatch batch, Pending pending) {
        unrepeatableBatches += pending.receipt.idempotent() ? 0 : 1;
        batch.appendTo(requireNonNull(opened).target(), pending);
    }

    /** Returns the answers that have collected since the last call. */
    Optional<AppendSessionResponse> takeAnswers() {
        if (!answers.hasOpened() && answers.getResultsCount() == 0) {
            return Optional.empty();
        }
        AppendSessionResponse taken = answers.build();
        answers = AppendSessionResponse.newBuilder();
        return Optional.of(taken);
    }

    /** Passes on a response with the watermarks, if this node still leads the partition. */
    void signOfLife(Consumer<AppendSessionResponse> send) {
        // The first response must be the one with `opened`.
        if (state == State.OPEN
                && !answers.hasOpened()
                && requireNonNull(opened).target().isLed()) {
            context.withLocalMarks(
                    requireNonNull(opened).partition(),
                    marks -> send.accept(AppendSessionResponse.newBuilder()
                            .setWatermarks(Watermarks.newBuilder()
                                    .setLowWatermark(marks.lowWatermark())
                                    .setHighWatermark(marks.highWatermark()))
                            .build()));
        }
    }

    /** Ends an idle session whose generation is over. A busy one learns that from the answers to its batches. */
    void refuseIfDeposed() {
        if (state == State.OPEN
                && unansweredBatches == 0
                && !requireNonNull(opened).target().isLed()) {
            TopicPartition partition = requireNonNull(opened).partition();
            Refusal newGeneration = Refusal.of(
                            Reason.NO_LEADER, partition + " has a new generation; open a new session")
                    .retryAfter(0);
            context.api()
                    .openAppend(partition, OptionalLong.empty())
                    .ifOkOrElse(leadsAgain -> refuse(newGeneration), this::refuse);
        }
    }

    /** Takes no more batches, and ends after the last answer. */
    void drain() {
        draining = true;
        finishIfDrained();
    }

    /** As {@link #drain}, but ends with a refusal. */
    void drainThenRefuse(Refusal refusal) {
        if (finalRefusal == null) {
            finalRefusal = refusal;
        }
        drain();
    }

    private void finishIfDrained() {
        if (!draining || unansweredBatches > 0 || state == State.ENDED) {
            return;
        }
        if (finalRefusal != null) {
            refuse(finalRefusal);
        } else if (state != State.OPENING) {
            cancel();
            outlet.onFinished();
        }
    }

    /** Ends the session at once. */
    void refuse(Refusal refusal) {
        end(refusal, refusal.retryMayHelp(true));
    }

    private void end(Refusal refusal, boolean retryMayHelp) {
        if (state != State.ENDED) {
            cancel();
            outlet.onRefused(refusal, retryMayHelp && unrepeatableBatches == 0);
        }
    }

    /** Ends the session without telling the outlet. */
    void cancel() {
        state = State.ENDED;
        permit.release();
        for (Early dropped : early) {
            context.waiting().remove(dropped.batch());
            tenant.onAnswered(dropped.batch().payload().size());
        }
        early.clear();
    }

    private final class Pending implements AppendListener {
        private final IncomingBatch.Receipt receipt;

        private Pending(IncomingBatch.Receipt receipt) {
            this.receipt = receipt;
        }

        @Override
        public void onCommitted(long baseOffset, long generation, boolean duplicate) {
            onAnswered();
            if (state != State.ENDED) {
                answers.addResults(receipt.committedAt(baseOffset, generation, duplicate));
                outlet.onAnswers();
                finishIfDrained();
            }
        }

        @Override
        public void onRefused(Refusal refusal) {
            onAnswered();
            end(refusal.with("request_id", receipt.requestId()), refusal.retryMayHelp(receipt.idempotent()));
        }

        private void onAnswered() {
            tenant.onAnswered(receipt.sizeBytes());
            unansweredBatches--;
            unansweredBytes -= receipt.sizeBytes();
            unrepeatableBatches -= receipt.idempotent() ? 0 : 1;
        }
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.rpc.log;

import io.quorate.node.rpc.Answers;
import io.quorate.node.rpc.CallGate;
import io.quorate.node.rpc.ErrorMapping;
import io.quorate.node.rpc.PayloadBytes;
import io.quorate.node.rpc.Requests;
import io.quorate.node.rpc.SignsOfLife;
import static java.util.Objects.requireNonNull;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.node.api.AppendListener;
import io.quorate.node.api.AppendTarget;
import io.quorate.node.api.NodeApi;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.rpc.Requests.InvalidRequestException;
import io.quorate.node.seam.EventLoop;
import io.quorate.raft.log.Payload;
import io.quorate.v1.AppendResult;
import io.quorate.v1.AppendSessionBatch;
import io.quorate.v1.AppendSessionOpen;
import io.quorate.v1.AppendSessionOpened;
import io.quorate.v1.AppendSessionRequest;
import io.quorate.v1.AppendSessionResponse;
import io.quorate.v1.Durability;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves one append session of a client. Event loop only.
 *
 * <pre>
 *     AWAITING_OPEN --open--> OPENING --topic known--> OPEN --half-close--> DRAINING --last answer--> ENDED
 *     any --refusal, cancellation--> ENDED
 * </pre>
 *
 * <p>The session requests the next message only while it is below {@link #MAX_UNANSWERED_BYTES} and
 * {@link #MAX_UNANSWERED_BATCHES}. HTTP/2 flow control then holds back the client, which limits memory.
 *
 * <p>The results of one turn leave in one response. While the client has not read the previous response, results
 * collect for the next one.
 */
final class AppendSessionCall implements StreamObserver<AppendSessionRequest> {
    static final long MAX_UNANSWERED_BYTES = 8 << 20;
    static final int MAX_UNANSWERED_BATCHES = 256;

    private enum State {
        AWAITING_OPEN,
        OPENING,
        OPEN,
        DRAINING,
        ENDED
    }

    private final NodeApi api;
    private final EventLoop loop;
    private final SignsOfLife signs;
    private final ServerCallStreamObserver<AppendSessionResponse> client;
    private final Consumer<AppendSessionCall> onEnded;
    private final Runnable flush = this::flush;

    private State state = State.AWAITING_OPEN;

    /** Null until the session is open. */
    private @Nullable AppendTarget target;

    private boolean halfClosed;
    private boolean shuttingDown;
    private boolean messageRequested;
    private boolean anyBatch;
    private long lastRequestId;
    private int unansweredBatches;
    private long unansweredBytes;
    private AppendSessionResponse.Builder answers = AppendSessionResponse.newBuilder();
    private boolean flushScheduled;
    private Runnable endSigns = () -> {};

    AppendSessionCall(
            NodeApi api,
            EventLoop loop,
            SignsOfLife signs,
            ServerCallStreamObserver<AppendSessionResponse> client,
            Consumer<AppendSessionCall> onEnded) {
        this.api = api;
        this.loop = loop;
        this.signs = signs;
        this.client = client;
        this.onEnded = onEnded;
        client.disableAutoRequest();
        client.setOnCancelHandler(this::end);
        client.setOnCloseHandler(this::end);
        client.setOnReadyHandler(this::sendWhatIsReady);
    }

    /** Asks for the first message. */
    void start() {
        requestMessage();
    }

    @Override
    public void onNext(AppendSessionRequest request) {
        messageRequested = false;
        try {
            if (state == State.AWAITING_OPEN) {
                open(request);
            } else if (state == State.OPEN) {
                append(request);
            }
        } catch (InvalidRequestException invalid) {
            refuse(invalid.refusal());
        }
        requestMessage();
    }

    @Override
    public void onCompleted() {
        halfClosed = true;
        if (state != State.OPENING) {
            drain();
        }
    }

    @Override
    public void onError(Throwable cancelled) {
        end();
    }

    /** Stops accepting batches. The session ends as SHUTTING_DOWN once the pending batches are answered. */
    void shutDown() {
        shuttingDown = true;
        drain();
    }

    private void open(AppendSessionRequest request) throws InvalidRequestException {
        if (!request.hasOpen()) {
            throw new InvalidRequestException("open", "the first message of a session must set it");
        }
        AppendSessionOpen open = request.getOpen();
        TopicPartition partition = Requests.partition(open.getTopic(), open.getPartition(), open.getGroupId());
        OptionalLong generation = Requests.optional(open.hasGeneration(), "generation", open.getGeneration());
        state = State.OPENING;
        api.whenKnown(
                partition, refusal -> Answers.unlessRefused(refusal, this::refuse, () -> open(partition, generation)));
    }

    private void open(TopicPartition partition, OptionalLong generation) {
        if (state == State.OPENING) {
            api.openAppend(partition, generation).ifOkOrElse(this::onOpened, this::refuse);
        }
    }

    private void onOpened(AppendTarget target) {
        this.target = target;
        state = State.OPEN;
        answers.setOpened(AppendSessionOpened.newBuilder()
                .setGeneration(target.generation())
                .setNextOffset(target.nextOffset()));
        scheduleFlush();
        endSigns = signs.begin(() -> sendSignOfLife(target));
        if (halfClosed) {
            drain();
        }
    }

    /** Sends a response even if no result is ready. */
    private void sendSignOfLife(AppendTarget target) {
        if (target.isLed() && client.isReady()) {
            client.onNext(answers.build());
            answers = AppendSessionResponse.newBuilder();
        }
    }

    private void append(AppendSessionRequest request) throws InvalidRequestException {
        if (!request.hasBatch()) {
            throw new InvalidRequestException("batch", "every message of a session but the first must set it");
        }
        AppendSessionBatch batch = request.getBatch();
        long requestId = Requests.number("request_id", batch.getRequestId());
        if (anyBatch && requestId <= lastRequestId) {
            throw new InvalidRequestException(
                    "request_id", "must ascend within a session, was " + requestId + " after " + lastRequestId);
        }
        anyBatch = true;
        lastRequestId = requestId;
        OptionalLong triedSince =
                Requests.optional(batch.hasTriedSinceOffset(), "tried_since_offset", batch.getTriedSinceOffset());
        Payload payload = PayloadBytes.toPayload(batch.getBatch());
        unansweredBatches++;
        unansweredBytes += payload.size();
        requireNonNull(target).append(payload, triedSince, new Pending(requestId, payload.size()));
    }

    private final class Pending implements AppendListener {
        private final long requestId;
        private final int bytes;

        private Pending(long requestId, int bytes) {
            this.requestId = requestId;
            this.bytes = bytes;
        }

        @Override
        public void onCommitted(long baseOffset, long generation, boolean duplicate) {
            if (state == State.ENDED) {
                return;
            }
            unansweredBatches--;
            unansweredBytes -= bytes;
            answers.addResults(AppendResult.newBuilder()
                    .setRequestId(requestId)
                    .setBaseOffset(baseOffset)
                    .setGeneration(generation)
                    .setDuplicate(duplicate)
                    .setDurability(Durability.DURABILITY_QUORUM_FSYNC));
            scheduleFlush();
        }

        @Override
        public void onRefused(Refusal refusal) {
            refuse(refusal);
        }
    }

    private void requestMessage() {
        boolean room = unansweredBytes < MAX_UNANSWERED_BYTES
                && unansweredBatches + answers.getResultsCount() < MAX_UNANSWERED_BATCHES;
        boolean takesMore = state == State.AWAITING_OPEN || state == State.OPEN;
        if (!messageRequested && room && takesMore) {
            messageRequested = true;
            client.request(1);
        }
    }

    private void scheduleFlush() {
        if (!flushScheduled) {
            flushScheduled = true;
            loop.execute(flush);
        }
    }

    private void flush() {
        flushScheduled = false;
        sendWhatIsReady();
    }

    private void sendWhatIsReady() {
        if (state == State.ENDED || !client.isReady()) {
            return;
        }
        sendAnswers();
        requestMessage();
        if (state == State.DRAINING) {
            finishIfAnswered();
        }
    }

    private void sendAnswers() {
        if (answers.hasOpened() || answers.getResultsCount() > 0) {
            client.onNext(answers.build());
            answers = AppendSessionResponse.newBuilder();
        }
    }

    private void drain() {
        if (state != State.ENDED) {
            state = State.DRAINING;
            finishIfAnswered();
        }
    }

    private void finishIfAnswered() {
        if (unansweredBatches > 0) {
            return;
        }
        sendAnswers();
        if (shuttingDown) {
            client.onError(ErrorMapping.toStatus(CallGate.shuttingDown()));
        } else {
            client.onCompleted();
        }
        end();
    }

    /** Sends the results that are ready, then ends the session with the refusal. */
    private void refuse(Refusal refusal) {
        if (state != State.ENDED) {
            sendAnswers();
            client.onError(ErrorMapping.toStatus(refusal));
            end();
        }
    }

    private void end() {
        if (state != State.ENDED) {
            state = State.ENDED;
            endSigns.run();
            onEnded.accept(this);
        }
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.rpc.log;

import io.quorate.node.rpc.Answers;
import io.quorate.node.rpc.CallGate;
import io.quorate.node.rpc.ErrorMapping;
import io.quorate.node.rpc.PayloadBytes;
import io.quorate.node.rpc.SignsOfLife;
import io.quorate.node.rpc.UnreadAnswers;
import io.quorate.node.rpc.UnreadBudget;
import io.grpc.stub.ServerCallStreamObserver;
import io.quorate.node.api.Marks;
import io.quorate.node.api.NodeApi;
import io.quorate.node.api.ReadSession;
import io.quorate.node.api.ReadSink;
import io.quorate.node.api.ReadSpec;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.TopicPartition;
import io.quorate.raft.log.LogEntry;
import io.quorate.v1.ReadBatch;
import io.quorate.v1.ReadResponse;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves one read: sends entries in responses of about {@link #MAX_RESPONSE_BYTES}, as fast as the client reads them. A
 * client gets more only after it has read everything. {@link UnreadBudget} limits the memory of all reads together.
 * Event loop only.
 */
final class ReadCall implements ReadSink {
    static final int MAX_RESPONSE_BYTES = 1 << 20;

    private final ServerCallStreamObserver<ReadResponse> client;
    private final UnreadBudget.Account unread = UnreadAnswers.account();
    private final Consumer<ReadCall> onEnded;
    private final SignsOfLife signs;
    private Runnable endSigns = () -> {};
    private @Nullable ReadSession session;
    private @Nullable Marks lastSent;
    private boolean ended;

    ReadCall(ServerCallStreamObserver<ReadResponse> client, SignsOfLife signs, Consumer<ReadCall> onEnded) {
        this.client = client;
        this.signs = signs;
        this.onEnded = onEnded;
        client.setOnReadyHandler(this::resume);
        client.setOnCancelHandler(this::cancelled);
        client.setOnCloseHandler(this::cancelled);
    }

    void start(NodeApi api, TopicPartition partition, ReadSpec spec) {
        api.whenKnown(
                partition,
                refusal -> Answers.unlessRefused(refusal, this::onRefused, () -> open(api, partition, spec)));
    }

    private void open(NodeApi api, TopicPartition partition, ReadSpec spec) {
        if (!ended) {
            api.read(partition, spec, this).ifOkOrElse(opened -> onOpened(opened, spec), this::onRefused);
        }
    }

    private void onOpened(ReadSession opened, ReadSpec spec) {
        session = opened;
        if (spec.follow()) {
            endSigns = signs.begin(() -> sendSignOfLife(opened));
        }
    }

    private void sendSignOfLife(ReadSession session) {
        if (isReady()) {
            session.marks().ifPresent(marks -> {
                client.onNext(responseWith(marks).build());
                lastSent = marks;
            });
        }
    }

    @Override
    public boolean isReady() {
        return !ended && client.isReady();
    }

    @Override
    public boolean hasRoomFor(long sizeBytes) {
        if (sizeBytes == 0) {
            unread.cancelReservation();
            return true;
        }
        return unread.reserve(UnreadAnswers.footprint(sizeBytes), this::resume);
    }

    @Override
    public void onEntries(List<LogEntry> entries, Marks marks) {
        if (ended) {
            return;
        }
        ReadResponse.Builder response = responseWith(marks);
        long bytes = 0;
        for (LogEntry entry : entries) {
            if (bytes > 0 && bytes + entry.sizeBytes() > MAX_RESPONSE_BYTES) {
                client.onNext(response.build());
                response = responseWith(marks);
                bytes = 0;
            }
            bytes += entry.sizeBytes();
            response.addBatches(ReadBatch.newBuilder()
                    .setBaseOffset(entry.baseOffset())
                    .setGeneration(entry.term())
                    .setAppendTimeMs(entry.timestampMillis())
                    .setBatch(PayloadBytes.toByteString(entry.payload())));
        }
        client.onNext(response.build());
        unread.cancelReservation();
        lastSent = marks;
    }

    @Override
    public void onCaughtUp(Marks marks) {
        if (!ended && !marks.equals(lastSent)) {
            client.onNext(responseWith(marks).build());
            lastSent = marks;
        }
    }

    @Override
    public void onEnd(Marks marks) {
        onCaughtUp(marks);
        if (!ended) {
            client.onCompleted();
            end();
        }
    }

    @Override
    public void onRefused(Refusal refusal) {
        if (!ended) {
            client.onError(ErrorMapping.toStatus(refusal));
            end();
        }
    }

    /** Ends the read as SHUTTING_DOWN. */
    void shutDown() {
        if (!ended) {
            onRefused(CallGate.shuttingDown());
            if (session != null) {
                session.cancel();
            }
        }
    }

    private void resume() {
        if (!ended && session != null) {
            session.resume();
        }
    }

    private void cancelled() {
        if (!ended) {
            end();
            if (session != null) {
                session.cancel();
            }
        }
    }

    private void end() {
        ended = true;
        endSigns.run();
        onEnded.accept(this);
    }

    private static ReadResponse.Builder responseWith(Marks marks) {
        return ReadResponse.newBuilder()
                .setHighWatermark(marks.highWatermark())
                .setLowWatermark(marks.lowWatermark())
                .setGeneration(marks.generation());
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.rpc.log;

import io.quorate.node.rpc.GrpcServers;
import io.quorate.node.rpc.AliasingMarshaller;
import io.quorate.node.rpc.Answers;
import io.quorate.node.rpc.CallGate;
import io.quorate.node.rpc.ErrorMapping;
import io.quorate.node.rpc.PayloadBytes;
import io.quorate.node.rpc.Requests;
import io.quorate.node.rpc.SignsOfLife;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.node.api.AppendListener;
import io.quorate.node.api.AppendTarget;
import io.quorate.node.api.NodeApi;
import io.quorate.node.api.ReadConsistency;
import io.quorate.node.api.ReadSpec;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.rpc.Requests.InvalidRequestException;
import io.quorate.node.seam.EventLoop;
import io.quorate.raft.log.Payload;
import io.quorate.v1.AppendRequest;
import io.quorate.v1.AppendResponse;
import io.quorate.v1.AppendResult;
import io.quorate.v1.AppendSessionBatch;
import io.quorate.v1.AppendSessionOpen;
import io.quorate.v1.AppendSessionOpened;
import io.quorate.v1.AppendSessionRequest;
import io.quorate.v1.AppendSessionResponse;
import io.quorate.v1.Consistency;
import io.quorate.v1.Durability;
import io.quorate.v1.FindOffsetRequest;
import io.quorate.v1.FindOffsetResponse;
import io.quorate.v1.GetTailRequest;
import io.quorate.v1.GetTailResponse;
import io.quorate.v1.LogServiceGrpc;
import io.quorate.v1.PlainRecord;
import io.quorate.v1.PlainRecords;
import io.quorate.v1.ReadRequest;
import io.quorate.v1.ReadResponse;
import io.quorate.v1.TrimRequest;
import io.quorate.v1.TrimResponse;
import io.quorate.wire.RecordBatchBuilder;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Implements {@code quorate.v1.LogService} with a {@link NodeApi}. Event loop only. */
public final class LogGrpcService implements BindableService {
    /** Limit for the batches of unary appends that wait while the node asks the metadata leader about their topics. */
    private static final long MAX_WAITING_BYTES = 16 << 20;

    private static final long OVERLOADED_RETRY_MILLIS = 1_000;

    private final Supplier<NodeApi> api;
    private final EventLoop loop;
    private final Set<AppendSessionCall> sessions = new LinkedHashSet<>();
    private final Set<ReadCall> reads = new LinkedHashSet<>();
    private final SignsOfLife signs;
    private long waitingBytes;

    /** @param api is called only after a call has passed the {@link CallGate}, so the node is running */
    public LogGrpcService(Supplier<NodeApi> api, EventLoop loop) {
        this.api = api;
        this.loop = loop;
        this.signs = new SignsOfLife(loop);
    }

    @Override
    public ServerServiceDefinition bindService() {
        return AliasingMarshaller.applyTo(new Handlers().bindService());
    }

    /**
     * Loads the classes that an append session needs. Otherwise the event loop would usually do that during a change of
     * leader. Call it early, on any thread.
     */
    @SuppressWarnings("IgnoredPureGetter") // The calls only load classes.
    public static void prepare() {
        try {
            AppendSessionRequest.parseFrom(AppendSessionRequest.newBuilder()
                    .setOpen(AppendSessionOpen.newBuilder().setTopic("").setGeneration(1))
                    .build()
                    .toByteString());
            AppendSessionBatch sent = AppendSessionRequest.parseFrom(AppendSessionRequest.newBuilder()
                            .setBatch(AppendSessionBatch.newBuilder().setBatch(ByteString.copyFromUtf8("batch")))
                            .build()
                            .toByteString())
                    .getBatch();
            PayloadBytes.toPayload(sent.getBatch());
        } catch (InvalidProtocolBufferException impossible) {
            throw new AssertionError("cannot parse a message that was just encoded", impossible);
        }
        AppendSessionResponse.newBuilder()
                .setOpened(AppendSessionOpened.newBuilder().setGeneration(1).setNextOffset(1))
                .addResults(AppendResult.newBuilder()
                        .setRequestId(1)
                        .setGeneration(1)
                        .setDurability(Durability.DURABILITY_QUORUM_FSYNC))
                .build()
                .toByteString();
    }

    /** Ends all reads now. Each append session ends once its pending batches are answered. */
    public void shutDown() {
        new ArrayList<>(sessions).forEach(AppendSessionCall::shutDown);
        new ArrayList<>(reads).forEach(ReadCall::shutDown);
    }

    /** Whether no session and no read is open. */
    public boolean isIdle() {
        return sessions.isEmpty() && reads.isEmpty();
    }

    private boolean refusesStream(StreamObserver<?> client) {
        if (sessions.size() + reads.size() < GrpcServers.MAX_OPEN_STREAMS) {
            return false;
        }
        client.onError(ErrorMapping.toStatus(new Refusal(
                Reason.OVERLOADED,
                "the node has " + GrpcServers.MAX_OPEN_STREAMS + " append sessions and reads open, which is its limit; close some",
                Map.of(),
                OVERLOADED_RETRY_MILLIS)));
        return true;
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

    private static Refusal tooManyWait() {
        return new Refusal(
                Reason.OVERLOADED,
                "too many appends to unknown topics wait for the metadata leader; the limit is " + MAX_WAITING_BYTES
                        + " bytes",
                Map.of(),
                OVERLOADED_RETRY_MILLIS);
    }

    private static ReadConsistency consistency(Consistency consistency) throws InvalidRequestException {
        return switch (consistency) {
            case CONSISTENCY_UNSPECIFIED, CONSISTENCY_LEADER -> ReadConsistency.LEADER;
            case CONSISTENCY_LINEARIZABLE_ANY_REPLICA -> ReadConsistency.LINEARIZABLE_ANY_REPLICA;
            case CONSISTENCY_LOCAL -> ReadConsistency.LOCAL;
            case UNRECOGNIZED ->
                throw new InvalidRequestException(
                        "consistency",
                        "this server knows CONSISTENCY_LEADER, CONSISTENCY_LINEARIZABLE_ANY_REPLICA and CONSISTENCY_LOCAL");
        };
    }

    private static ReadSpec.From startOf(ReadRequest request) throws InvalidRequestException {
        return switch (request.getFromCase()) {
            case OFFSET -> new ReadSpec.From.Offset(Requests.number("offset", request.getOffset()));
            case LATEST -> requireTrue("latest", request.getLatest(), new ReadSpec.From.Latest());
            case EARLIEST -> requireTrue("earliest", request.getEarliest(), new ReadSpec.From.Earliest());
            case FROM_NOT_SET -> new ReadSpec.From.Earliest();
        };
    }

    private static ReadSpec.From requireTrue(String field, boolean value, ReadSpec.From from)
            throws InvalidRequestException {
        if (!value) {
            throw new InvalidRequestException(field, "must be true or absent, was false");
        }
        return from;
    }

    private static ReadSpec specOf(ReadRequest request) throws InvalidRequestException {
        return new ReadSpec(
                startOf(request),
                Requests.optional(request.hasUntilOffset(), "until_offset", request.getUntilOffset()),
                Requests.number("max_records", request.getMaxRecords()),
                request.getFollow(),
                consistency(request.getConsistency()));
    }

    private final class Handlers extends LogServiceGrpc.LogServiceImplBase {
        @Override
        public void append(AppendRequest request, StreamObserver<AppendResponse> client) {
            try {
                TopicPartition partition =
                        Requests.partition(request.getTopic(), request.getPartition(), request.getGroupId());
                Payload batch = batchOf(request);
                OptionalLong triedSince = triedSince(request);
                OptionalLong generation =
                        Requests.optional(request.hasGeneration(), "generation", request.getGeneration());
                NodeApi node = api.get();
                boolean mayWait = waitingBytes == 0 || waitingBytes + batch.size() <= MAX_WAITING_BYTES;
                if (!mayWait && wouldWait(node, partition)) {
                    client.onError(ErrorMapping.toStatus(tooManyWait()));
                    return;
                }
                UnaryAppend append = new UnaryAppend(batch, triedSince, client);
                Consumer<Refusal> refuse = append::onRefused;
                waitingBytes += batch.size();
                node.whenKnown(partition, refusal -> {
                    waitingBytes -= batch.size();
                    Answers.unlessRefused(refusal, refuse, () -> node.openAppend(partition, generation)
                            .ifOkOrElse(append, refuse));
                });
            } catch (InvalidRequestException invalid) {
                client.onError(ErrorMapping.toStatus(invalid.refusal()));
            }
        }

        @Override
        public StreamObserver<AppendSessionRequest> appendSession(StreamObserver<AppendSessionResponse> client) {
            AppendSessionCall session = new AppendSessionCall(
                    api.get(), loop, signs, (ServerCallStreamObserver<AppendSessionResponse>) client, sessions::remove);
            if (!refusesStream(client)) {
                sessions.add(session);
                session.start();
            }
            return session;
        }

        @Override
        public void read(ReadRequest request, StreamObserver<ReadResponse> client) {
            ReadCall read = new ReadCall((ServerCallStreamObserver<ReadResponse>) client, signs, reads::remove);
            if (refusesStream(client)) {
                return;
            }
            try {
                TopicPartition partition =
                        Requests.partition(request.getTopic(), request.getPartition(), request.getGroupId());
                ReadSpec spec = specOf(request);
                reads.add(read);
                read.start(api.get(), partition, spec);
            } catch (InvalidRequestException invalid) {
                client.onError(ErrorMapping.toStatus(invalid.refusal()));
            }
        }

        @Override
        public void getTail(GetTailRequest request, StreamObserver<GetTailResponse> client) {
            try {
                TopicPartition partition =
                        Requests.partition(request.getTopic(), request.getPartition(), request.getGroupId());
                ReadConsistency consistency = consistency(request.getConsistency());
                whenKnown(
                        partition,
                        client,
                        node -> node.tail(
                                partition,
                                consistency,
                                tail -> Answers.send(client, tail, marks -> GetTailResponse.newBuilder()
                                        .setLowWatermark(marks.lowWatermark())
                                        .setHighWatermark(marks.highWatermark())
                                        .setGeneration(marks.generation())
                                        .setLeaderId(marks.leaderId())
                                        .build())));
            } catch (InvalidRequestException invalid) {
                client.onError(ErrorMapping.toStatus(invalid.refusal()));
            }
        }

        @Override
        public void findOffset(FindOffsetRequest request, StreamObserver<FindOffsetResponse> client) {
            try {
                TopicPartition partition =
                        Requests.partition(request.getTopic(), request.getPartition(), request.getGroupId());
                long appendTimeMillis = Requests.number("append_time_ms", request.getAppendTimeMs());
                ReadConsistency consistency = consistency(request.getConsistency());
                whenKnown(
                        partition,
                        client,
                        node -> node.findOffset(
                                partition,
                                appendTimeMillis,
                                consistency,
                                result -> Answers.send(client, result, found -> FindOffsetResponse.newBuilder()
                                        .setOffset(found.offset())
                                        .setLowWatermark(found.marks().lowWatermark())
                                        .setHighWatermark(found.marks().highWatermark())
                                        .setGeneration(found.marks().generation())
                                        .build())));
            } catch (InvalidRequestException invalid) {
                client.onError(ErrorMapping.toStatus(invalid.refusal()));
            }
        }

        @Override
        public void trim(TrimRequest request, StreamObserver<TrimResponse> client) {
            try {
                TopicPartition partition =
                        Requests.partition(request.getTopic(), request.getPartition(), request.getGroupId());
                long beforeOffset = Requests.number("before_offset", request.getBeforeOffset());
                whenKnown(
                        partition,
                        client,
                        node -> node.trim(
                                partition,
                                beforeOffset,
                                result -> Answers.send(client, result, marks -> TrimResponse.newBuilder()
                                        .setLowWatermark(marks.lowWatermark())
                                        .setHighWatermark(marks.highWatermark())
                                        .setGeneration(marks.generation())
                                        .build())));
            } catch (InvalidRequestException invalid) {
                client.onError(ErrorMapping.toStatus(invalid.refusal()));
            }
        }

        private void whenKnown(TopicPartition partition, StreamObserver<?> client, Consumer<NodeApi> answer) {
            NodeApi node = api.get();
            Answers.whenKnown(node, partition, client, () -> answer.accept(node));
        }

        private OptionalLong triedSince(AppendRequest request) throws InvalidRequestException {
            if (request.hasTriedSinceOffset() && request.hasRecords()) {
                throw new InvalidRequestException(
                        "tried_since_offset", "plain `records` cannot be recognised as duplicates; send a `batch`");
            }
            return Requests.optional(
                    request.hasTriedSinceOffset(), "tried_since_offset", request.getTriedSinceOffset());
        }

        private Payload batchOf(AppendRequest request) throws InvalidRequestException {
            return switch (request.getContentCase()) {
                case BATCH -> PayloadBytes.toPayload(request.getBatch());
                case RECORDS -> encode(request.getRecords());
                case CONTENT_NOT_SET ->
                    throw new InvalidRequestException("content", "set `records` or an encoded `batch`");
            };
        }

        private Payload encode(PlainRecords records) throws InvalidRequestException {
            if (records.getRecordsCount() == 0) {
                throw new InvalidRequestException("records", "at least one, was empty");
            }
            long now = api.get().timeMillis();
            RecordBatchBuilder builder = new RecordBatchBuilder(records.getSerializedSize());
            for (PlainRecord record : records.getRecordsList()) {
                builder.append(
                        now,
                        record.hasKey() ? record.getKey().toByteArray() : null,
                        record.getValue().toByteArray());
            }
            return Payload.wrap(builder.build(0, 0, 0));
        }
    }

    /** Hands one batch to its partition and sends the outcome to the client. */
    private record UnaryAppend(Payload batch, OptionalLong triedSince, StreamObserver<AppendResponse> client)
            implements Consumer<AppendTarget>, AppendListener {
        @Override
        public void accept(AppendTarget target) {
            target.append(batch, triedSince, this);
        }

        @Override
        public void onCommitted(long baseOffset, long generation, boolean duplicate) {
            client.onNext(AppendResponse.newBuilder()
                    .setResult(AppendResult.newBuilder()
                            .setBaseOffset(baseOffset)
                            .setGeneration(generation)
                            .setDuplicate(duplicate)
                            .setDurability(Durability.DURABILITY_QUORUM_FSYNC))
                    .build());
            client.onCompleted();
        }

        @Override
        public void onRefused(Refusal refusal) {
            client.onError(ErrorMapping.toStatus(refusal));
        }
    }
}

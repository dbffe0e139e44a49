/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc.log;

import io.quorate.node.api.Marks;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Slice;
import io.quorate.node.api.StoredBatch;
import io.quorate.node.cluster.report.HolesCodec;
import io.quorate.node.door.stream.Decoder;
import io.quorate.node.door.stream.MissedDeletes;
import io.quorate.node.door.stream.PartitionRead;
import io.quorate.node.door.stream.UnreadBudget;
import io.quorate.node.protocol.rpc.CallGate;
import io.quorate.node.protocol.rpc.CurrentCall;
import io.quorate.node.protocol.rpc.Requests;
import io.quorate.node.protocol.rpc.Requests.InvalidRequestException;
import io.quorate.v1.ReadRequest;
import io.quorate.v1.ReadResponse;
import io.quorate.wire.BatchHeader;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Translates the request and the responses of one {@link PartitionRead}. A subclass carries them on a stream or a lane,
 * and calls {@link #cancel} at the end. Event loop only.
 */
abstract class ReadOutlet implements PartitionRead.Outlet {
    private static final long PENDING_RETRY_MILLIS = 100;

    final LogContext context;

    /** Null until the door has returned it. The door may call this outlet earlier. */
    @Nullable
    PartitionRead read;

    private CallSession session = CallSession.NONE;
    private boolean plain;
    private boolean takesVersion2;
    private boolean acceptsHoles;
    private boolean committed;

    /** The end that a client has named which may not know of transactions; otherwise 0. */
    private long expectedEnd;

    /** Whether a slice has had holes that its marks may not tell of: a trim forgets the aborts below it. */
    private boolean hadTrimmedHoles;

    /** The end of the last slice, and its {@link Slice#lastGeneration} if aborted records may come before that. */
    private long sliceEnd;

    private long holeGeneration;

    private MissedDeletes deletes = new MissedDeletes(OptionalLong.empty());
    private boolean ended;

    ReadOutlet(LogContext context) {
        this.context = context;
    }

    /** @param costBytes the credit that the response uses */
    abstract void respond(ReadResponse response, long costBytes);

    final void open(ReadRequest request, UnreadBudget.Account unread) {
        plain = request.getPlain();
        takesVersion2 = Integer.toUnsignedLong(request.getMaxBatchVersion()) >= BatchHeader.VERSION_2;
        committed = ReadRequests.committed(request.hasCommitted(), request.getCommitted());
        // A client that leaves `committed` out may be older than transactions, and would miscount offsets behind a
        // hole.
        acceptsHoles = plain || request.getCommitted() || request.getAcceptsHoles();
        expectedEnd = request.hasCommitted() || request.getFollow() ? 0 : request.getUntilOffset();
        try {
            deletes = new MissedDeletes(ReadRequests.sweptOffsetOf(request));
            session = CallSession.ofRead(
                    context, request.getConsistency(), request.hasSessionToken(), request.getSessionToken());
            read = context.door()
                    .openRead(
                            CurrentCall.caller(),
                            Requests.partition(request.getTopic(), request.getPartition(), request.getGroupId()),
                            ReadRequests.specOf(request, session),
                            unread,
                            this);
            if (ended) {
                read.cancel();
            }
        } catch (InvalidRequestException invalid) {
            onRefused(invalid.refusal());
        }
    }

    @Override
    public final Optional<Refusal> whyRefused(Slice slice, long fromOffset) {
        if (!acceptsHoles && ReadRequests.mayHaveHoles(slice.marks(), committed) && hasHole(slice, fromOffset)) {
            return Optional.of(Refusal.of(
                            Refusal.Reason.INVALID_ARGUMENT,
                            "the topic is compacted, has aborted transactions, or was restored or copied by a link, so some offsets between "
                                    + fromOffset
                                    + " and "
                                    + Math.max(slice.nextOffset(), slice.marks().floor())
                                    + " have no record, and this client cannot pass such holes;"
                                    + " upgrade the client, or set accepts_holes or plain in its request")
                    .with("field", "accepts_holes")
                    .with("floor", slice.marks().floor()));
        }
        hadTrimmedHoles |= committed && slice.marks().lowWatermark() > fromOffset && hasHole(slice, fromOffset);
        sliceEnd = slice.nextOffset();
        boolean mayPassBreak = slice.marks().breakGeneration() > 0
                || (committed && slice.marks().hasAborted());
        holeGeneration = mayPassBreak ? slice.lastGeneration() : 0;
        return whyRefused(slice.marks()).or(() -> deletes.check(fromOffset, slice.marks()));
    }

    /**
     * Such a client would take a short answer for the whole range. So would a node of an earlier release that compares the
     * records of an Idempotency-Key: it would call the key reused.
     */
    @Override
    public final Optional<Refusal> whyRefused(Marks marks) {
        OptionalLong stable = ReadRequests.stableOffset(marks, committed);
        if (stable.isEmpty() || stable.getAsLong() >= expectedEnd) {
            return Optional.empty();
        }
        return Optional.of(Refusal.of(
                        Refusal.Reason.TRANSACTION_PENDING,
                        "an open transaction hides the records from offset " + stable.getAsLong()
                                + " on, but until_offset is " + expectedEnd
                                + "; try again, or set committed to true to get those before it")
                .retryAfter(PENDING_RETRY_MILLIS));
    }

    /** A hole anywhere in a batch counts, because such a client takes the whole batch for damaged. */
    private static boolean hasHole(Slice slice, long fromOffset) {
        long expected = fromOffset;
        for (StoredBatch batch : slice.batches()) {
            if (batch.baseOffset() > expected || batch.baseOffset() + batch.recordCount() < batch.nextOffset()) {
                return true;
            }
            expected = batch.nextOffset();
        }
        return expected < slice.nextOffset();
    }

    @Override
    public final void onSlice(Slice slice) {
        ReadResponse.Builder response = ReadResponse.newBuilder();
        for (StoredBatch batch : slice.batches()) {
            response.addBatches(BatchDecoder.asStored(batch));
        }
        send(response, slice.marks(), slice.nextOffset(), slice.payloadBytes());
    }

    @Override
    public final void onMarks(Marks marks, long nextOffset) {
        send(ReadResponse.newBuilder(), marks, nextOffset, 0);
    }

    @Override
    public final Optional<Decoder> decoderFor(List<StoredBatch> batches) {
        if (!plain
                && (takesVersion2 || batches.stream().noneMatch(batch -> BatchDecoder.isVersion2(batch.payload())))) {
            return Optional.empty();
        }
        return Optional.of(job -> context.decoder()
                .decode(job, plain)
                .map(part -> new Decoder.Decoded(
                        part.sizeBytes(),
                        part.recordCount(),
                        part.nextOffset(),
                        marks -> send(part.response(), marks, part.nextOffset(), part.sizeBytes()))));
    }

    private void send(ReadResponse.Builder response, Marks marks, long nextOffset, long costBytes) {
        if (holeGeneration > 0 && nextOffset == sliceEnd) {
            response.setHoleGeneration(holeGeneration);
        }
        respond(
                withMarks(plain || mayHaveHoles(marks) ? response.setNextOffset(nextOffset) : response, marks),
                costBytes);
    }

    private boolean mayHaveHoles(Marks marks) {
        return hadTrimmedHoles || ReadRequests.mayHaveHoles(marks, committed);
    }

    private ReadResponse withMarks(ReadResponse.Builder response, Marks marks) {
        ReadRequests.stableOffset(marks, committed).ifPresent(response::setStableOffset);
        session.extend(marks, committed, response::setSessionToken);
        deletes.note(marks);
        marks.stalenessMillis().ifPresent(response::setStalenessMs);
        if (marks.lastGeneration() > 0) {
            response.setLastGeneration(marks.lastGeneration());
        }
        HolesCodec.encode(marks.largeHoles()).ifPresent(response::setLargeHoles);
        return response.setHighWatermark(marks.highWatermark())
                .setLowWatermark(marks.lowWatermark())
                .setGeneration(marks.generation())
                .setMayHaveHoles(mayHaveHoles(marks))
                .setFloor(marks.floor())
                .setHorizon(marks.horizon())
                .setSweptOffset(deletes.sweptOffset())
                .build();
    }

    final void resume() {
        if (read != null) {
            read.resume();
        }
    }

    public final void shutDown() {
        if (read != null) {
            read.refuse(CallGate.shuttingDown());
        }
    }

    public void cancel() {
        ended = true;
        if (read != null) {
            read.cancel();
        }
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc.log;

import static java.util.Objects.requireNonNull;

import io.quorate.node.api.Marks;
import io.quorate.node.api.ReadSession;
import io.quorate.node.api.ReadSink;
import io.quorate.node.api.ReadSpec;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.cluster.security.Operation;
import io.quorate.node.door.access.Permit;
import io.quorate.node.door.access.Right;
import io.quorate.node.door.quota.Tenant;
import io.quorate.node.door.stream.UnreadBudget;
import io.quorate.node.protocol.rpc.Answers;
import io.quorate.node.protocol.rpc.CurrentCall;
import io.quorate.node.protocol.rpc.Requests;
import io.quorate.node.protocol.rpc.Requests.InvalidRequestException;
import io.quorate.raft.log.LogEntry;
import io.quorate.v1.ReadRequest;
import io.quorate.v1.ReadResponse;
import io.quorate.wire.BatchHeader;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Turns the entries of one read into responses, as fast as the client takes them. {@link UnreadBudget} limits the memory
 * of all reads together. Event loop only.
 *
 * <p>Batches that the client can decode are sent as they are. Otherwise the read keeps the chunk of entries, and the
 * decode thread makes one response of it at a time. A paused read thus holds stored bytes only, never decompressed ones.
 */
final class PartitionRead implements ReadSink, DecodeTurns.Reader {
    static final int MAX_RESPONSE_BYTES = 1 << 20;

    /** The least memory that a read holds for its next decoded response. */
    private static final int MIN_DECODED_BYTES = 16 << 10;

    /** The stream or lane that carries a read. */
    interface Outlet {
        /** The read has found its range. */
        default void onBegun() {}

        /** Whether the client takes records now. After false, the outlet calls {@link PartitionRead#resume}. */
        boolean isReady();

        /** The bytes of records that the client still wants. */
        default long creditBytes() {
            return Long.MAX_VALUE;
        }

        /** @param costBytes the credit that the response uses */
        void respond(ReadResponse response, long costBytes);

        void onFinished();

        void onRefused(Refusal refusal);
    }

    /** Entries that must be decoded for the client. */
    private record Chunk(List<LogEntry> entries, long sizeBytes, Marks marks) {
        /** The size of response for which the read holds memory. */
        int responseBytes() {
            return (int) Math.max(MIN_DECODED_BYTES, Math.min(sizeBytes, MAX_RESPONSE_BYTES));
        }

        long nextOffset() {
            return entries.get(entries.size() - 1).nextOffset();
        }
    }

    private final Tenant.ReadMeter meter = CurrentCall.caller().tenant().meterRead(this::resume);
    private final LogContext context;
    private final Outlet outlet;
    private final Permit permit = new Permit(CurrentCall.caller(), this::onRefused, () -> false);
    private final UnreadBudget.Account unread;

    private @Nullable TopicPartition partition;
    private @Nullable ReadSession session;
    private boolean plain;
    private boolean takesVersion2;

    /** The first offset that the client has not got yet. */
    private long nextOffset;

    private long endOffset = Long.MAX_VALUE;
    private @Nullable Chunk undecoded;
    private @Nullable Marks lastSent;
    private boolean ended;

    PartitionRead(LogContext context, Outlet outlet, UnreadBudget.Account unread) {
        this.context = context;
        this.outlet = outlet;
        this.unread = unread;
    }

    void start(ReadRequest request) {
        try {
            TopicPartition named = Requests.partition(request.getTopic(), request.getPartition(), request.getGroupId());
            ReadSpec spec = ReadRequests.specOf(request);
            partition = named;
            plain = request.getPlain();
            takesVersion2 = Integer.toUnsignedLong(request.getMaxBatchVersion()) >= BatchHeader.VERSION_2;
            permit.request(
                    Right.topic(Operation.READ, request.getTopic()),
                    refusal -> Answers.unlessRefused(refusal, this::onRefused, () -> lookUp(named, spec)));
        } catch (InvalidRequestException invalid) {
            onRefused(invalid.refusal());
        }
    }

    private void lookUp(TopicPartition named, ReadSpec spec) {
        context.api()
                .whenKnown(named, refusal -> Answers.unlessRefused(refusal, this::onRefused, () -> open(named, spec)));
    }

    private void open(TopicPartition named, ReadSpec spec) {
        if (!ended) {
            context.api().read(named, spec, this).ifOkOrElse(opened -> session = opened, this::onRefused);
        }
    }

    @Override
    public void onBegin(long startOffset, long endOffset) {
        this.nextOffset = startOffset;
        this.endOffset = endOffset;
        outlet.onBegun();
    }

    @Override
    public boolean isReady() {
        boolean ready = !ended && undecoded == null && outlet.isReady();
        if (!ready) {
            // Other reads need the room, and this client may never read again.
            unread.cancelReservation();
        }
        return ready;
    }

    @Override
    public long maxChunkBytes() {
        return Math.max(1, Math.min(outlet.creditBytes(), meter.maxChunkBytes()));
    }

    @Override
    public boolean hasRoomFor(long sizeBytes) {
        if (sizeBytes == 0) {
            unread.cancelReservation();
            return true;
        }
        return meter.mayFetch(sizeBytes) && unread.reserve(UnreadBudget.footprint(sizeBytes), this::resume);
    }

    @Override
    public void onEntries(List<LogEntry> entries, Marks marks) {
        if (ended) {
            return;
        }
        meter.onFetched(entries);
        if (plain || (!takesVersion2 && entries.stream().anyMatch(entry -> BatchDecoder.isVersion2(entry.payload())))) {
            keep(new Chunk(
                    entries, entries.stream().mapToLong(LogEntry::sizeBytes).sum(), marks));
            resume();
        } else {
            sendAsStored(entries, marks);
        }
        unread.cancelReservation();
    }

    private void sendAsStored(List<LogEntry> entries, Marks marks) {
        ReadResponse.Builder response = ReadResponse.newBuilder();
        long bytes = 0;
        for (LogEntry entry : entries) {
            if (bytes > 0 && bytes + entry.sizeBytes() > MAX_RESPONSE_BYTES) {
                send(response, marks, bytes);
                response = ReadResponse.newBuilder();
                bytes = 0;
            }
            bytes += entry.payload().size();
            nextOffset = entry.nextOffset();
            response.addBatches(BatchDecoder.asStored(entry));
        }
        send(response, marks, bytes);
    }

    private void keep(@Nullable Chunk chunk) {
        undecoded = chunk;
        // The entries count twice, because they are on the heap, which has less room than the sockets' memory.
        unread.hold(chunk == null ? 0 : 2 * chunk.sizeBytes() + chunk.responseBytes());
    }

    @Override
    public BatchDecoder.Job nextJob() {
        Chunk chunk = requireNonNull(undecoded);
        int roomBytes = unread.canSpare(MAX_RESPONSE_BYTES) ? MAX_RESPONSE_BYTES : chunk.responseBytes();
        return new BatchDecoder.Job(
                chunk.entries(), nextOffset, endOffset, (int) Math.min(roomBytes, maxChunkBytes()), plain);
    }

    @Override
    public void onDecoded(BatchDecoder.Decoded decoded) {
        Chunk chunk = undecoded;
        if (chunk == null) {
            return;
        }
        // A single record may decompress to far more than the read holds memory for.
        if (decoded.sizeBytes() > chunk.responseBytes() && !unread.admits(decoded.sizeBytes())) {
            onRefused(unread.overloaded());
            return;
        }
        nextOffset = decoded.nextOffset();
        keep(nextOffset < Math.min(endOffset, chunk.nextOffset()) ? chunk : null);
        // A sign of life may have carried newer marks than the chunk's, and marks must not go back.
        send(decoded.response(), currentMarks().orElse(chunk.marks()), decoded.sizeBytes());
        resume();
    }

    /** Continues when the client, its credit or the memory allows more. */
    void resume() {
        if (ended) {
            return;
        }
        if (undecoded != null) {
            if (outlet.isReady()) {
                context.decoder().request(this);
            }
        } else if (session != null) {
            session.resume();
        }
    }

    boolean waitsForQuota() {
        return meter.isPaused();
    }

    /** Empty unless the read is under way on a replica that keeps up. */
    Optional<Marks> currentMarks() {
        return ended || session == null ? Optional.empty() : session.marks();
    }

    /** Sends the marks, unless the client has had a response already. */
    void sendFirstMarks() {
        if (lastSent == null) {
            context.withLocalMarks(requireNonNull(partition), this::sendMarks);
        }
    }

    void sendMarksIfChanged(Marks marks) {
        if (!marks.equals(lastSent)) {
            sendMarks(marks);
        }
    }

    void sendMarks(Marks marks) {
        send(ReadResponse.newBuilder(), marks, 0);
    }

    private void send(ReadResponse.Builder response, Marks marks, long costBytes) {
        if (ended) {
            return;
        }
        response.setHighWatermark(marks.highWatermark())
                .setLowWatermark(marks.lowWatermark())
                .setGeneration(marks.generation());
        if (plain) {
            response.setNextOffset(nextOffset);
        }
        lastSent = marks;
        outlet.respond(response.build(), costBytes);
    }

    @Override
    public void onCaughtUp(Marks marks) {
        sendMarksIfChanged(marks);
    }

    @Override
    public void onEnd(Marks marks) {
        sendMarksIfChanged(marks);
        if (!ended) {
            cancel();
            outlet.onFinished();
        }
    }

    @Override
    public void onRefused(Refusal refusal) {
        if (!ended) {
            cancel();
            outlet.onRefused(refusal);
        }
    }

    /** Ends the read without telling the outlet. */
    void cancel() {
        if (!ended) {
            ended = true;
            permit.release();
            meter.close();
            keep(null);
            unread.cancelReservation();
            context.decoder().forget(this);
            if (session != null) {
                session.cancel();
            }
        }
    }
}

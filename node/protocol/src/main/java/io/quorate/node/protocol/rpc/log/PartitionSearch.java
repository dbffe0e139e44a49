/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc.log;

import com.google.common.collect.Lists;
import io.quorate.node.api.Marks;
import io.quorate.node.api.ReadConsistency;
import io.quorate.node.api.ReadSpec;
import io.quorate.node.api.RecordSearch;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.api.Slice;
import io.quorate.node.api.StoredBatch;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.cluster.report.HolesCodec;
import io.quorate.node.door.Door;
import io.quorate.node.door.access.Grant;
import io.quorate.node.door.stream.Decoder;
import io.quorate.node.door.stream.PartitionRead;
import io.quorate.node.door.stream.UnreadBudget;
import io.quorate.v1.PartitionCoverage;
import io.quorate.v1.SearchRequest;
import io.quorate.v1.TopicRecord;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Searches this node's replica of one partition for one page of records. It reads through the door, so rights, quota and
 * the limits of memory apply. Event loop only.
 *
 * <p>A log can be read only forwards. So a search backwards reads <em>windows</em>, each of which ends where the last one
 * began. A window counts only when it has been read to its end.
 *
 * <p>A window that crosses a large hole may reach far into the records before it. So there each window is a <em>probe</em>, which ends
 * at its first batch. Probes grow until one meets a batch, and then halve the distance to the last batch that they have met.
 */
final class PartitionSearch implements PartitionRead.Outlet, Decoder {
    /** Plain readers wait for the decode thread for at most this much, or one larger batch. */
    private static final int TURN_BYTES = 512 << 10;

    private static final int WINDOW_BYTES = 4 << 20;
    private static final int WINDOW_GROWTH = 4;

    /** An empty window of this many offsets starts the probes. */
    private static final int LARGE_HOLE = 1 << 16;

    private static final long NONE_MET = -1;

    /** @param records in the direction of the search */
    record Found(List<TopicRecord> records, PartitionCoverage coverage, long scannedBytes, Optional<Refusal> refusal) {}

    private final Door door;
    private final Grant grant;
    private final Query query;
    private final TopicPartition partition;
    private final long maxScanBytes;
    private final Consumer<Found> onFound;
    private final UnreadBudget.Account reading;
    private final UnreadBudget.Account keeping;
    private final Matches matches;
    private final PartitionCoverage.Builder coverage = PartitionCoverage.newBuilder();

    private @Nullable PartitionRead read;
    private long lowWatermark;
    private long startOffset;

    /** All matches between the start and this offset are in {@link #matches}. */
    private long position;

    private long scannedBytes;
    private boolean ended;

    /** The matches of the window that is being read, its first offset, and the bytes scanned before it. */
    private Matches window;

    private long windowStart;
    private long bytesBeforeWindow;

    private boolean isProbing;

    /** The end of the last batch that a probe has met. */
    private long metOffset = NONE_MET;

    /** @param onFound is called once, possibly before {@link #start} returns */
    PartitionSearch(
            Door door,
            Grant grant,
            UnreadBudget.Account unread,
            Query query,
            TopicPartition partition,
            long maxScanBytes,
            Consumer<Found> onFound) {
        this.door = door;
        this.grant = grant;
        this.query = query;
        this.partition = partition;
        this.maxScanBytes = maxScanBytes;
        this.onFound = onFound;
        this.reading = unread.openLane(this::onRefused);
        this.keeping = unread.openLane(this::onRefused);
        this.matches = new Matches(query.limit());
        this.window = new Matches(query.limit());
        coverage.setPartition(partition.partition());
    }

    /** The marks are as fresh as the client has asked for. All later steps stay below them, and ask no other node. */
    void start(OptionalLong cursor) {
        grant.node()
                .tail(
                        partition,
                        query.freshness(query.consistency()),
                        tail -> tail.ifOkOrElse(marks -> locate(marks, cursor), this::onRefused));
    }

    private void locate(Marks marks, OptionalLong cursor) {
        SearchRequest request = query.request();
        long end = marks.endOffset(query.committed());
        if (cursor.isPresent()) {
            // A replica that lags must not move a cursor back, or the next page would repeat records.
            begin(marks, query.backwards() ? Math.min(cursor.getAsLong(), end) : cursor.getAsLong());
        } else if (request.hasAppendTimeMs()) {
            grant.node()
                    .findOffset(
                            partition,
                            request.getAppendTimeMs(),
                            ReadConsistency.LOCAL,
                            result -> result.ifOkOrElse(
                                    found -> begin(marks, Math.min(found.offset(), end)), this::onRefused));
        } else if (request.hasTimestampMs()) {
            grant.node()
                    .findRecord(
                            partition,
                            new RecordSearch(OptionalLong.of(request.getTimestampMs()), false),
                            result -> result.ifOkOrElse(
                                    found -> begin(
                                            marks,
                                            Math.min(
                                                    found.map(RecordSearch.Match::offset)
                                                            .orElse(end),
                                                    end)),
                                    this::onRefused));
        } else if (request.hasOffset()) {
            // Forwards, a start within an open transaction stays, or a later page would have records before it.
            begin(marks, Math.min(request.getOffset(), query.backwards() ? end : marks.highWatermark()));
        } else {
            begin(marks, query.backwards() ? end : 0);
        }
    }

    private void begin(Marks marks, long offset) {
        if (ended) {
            return;
        }
        lowWatermark = marks.lowWatermark();
        startOffset = Math.max(lowWatermark, offset);
        position = startOffset;
        coverage.setReached(true)
                .setLowWatermark(lowWatermark)
                .setHighWatermark(marks.highWatermark())
                .setMayHaveHoles(ReadRequests.mayHaveHoles(marks, query.committed()));
        ReadRequests.stableOffset(marks, query.committed()).ifPresent(coverage::setStableOffset);
        HolesCodec.encode(marks.largeHoles()).ifPresent(coverage::setLargeHoles);
        if (isDone()) {
            stop();
        } else if (query.backwards()) {
            openWindow(1);
        } else {
            open(position, endOf(coverage));
        }
    }

    /** The offset at which the log ends for this search. */
    static long endOf(PartitionCoverage.Builder coverage) {
        return coverage.hasStableOffset() ? coverage.getStableOffset() : coverage.getHighWatermark();
    }

    private boolean isDone() {
        boolean atEnd = query.backwards() ? position <= lowWatermark : position >= endOf(coverage);
        return atEnd || matches.isFull() || scannedBytes >= maxScanBytes;
    }

    private void openWindow(long records) {
        window = new Matches(query.limit());
        windowStart = Math.max(lowWatermark, position - records);
        bytesBeforeWindow = scannedBytes;
        open(windowStart, position);
    }

    private void open(long from, long until) {
        ReadSpec spec = new ReadSpec(
                new ReadSpec.From.Offset(from),
                OptionalLong.of(until),
                0,
                false,
                query.freshness(ReadConsistency.LOCAL));
        read = door.openRead(grant.caller(), partition, spec, reading, this);
    }

    /** Runs on the decode thread. The fields that it reads change only between two turns. */
    @Override
    public Result<Decoded> decode(Job job) {
        return new BatchScan(query, partition.partition(), lowWatermark, job)
                .run(isProbing ? 1 : Math.min(TURN_BYTES, maxScanBytes - scannedBytes))
                .map(scan -> new Decoded(scan.matches.sizeBytes(), scan.nextOffset, marks -> onScanned(scan)));
    }

    @Override
    public boolean yields() {
        return true;
    }

    private void onScanned(BatchScan scan) {
        scannedBytes += scan.scannedBytes;
        coverage.setUndecodableRecords(coverage.getUndecodableRecords() + scan.undecodableRecords);
        if (query.backwards()) {
            addToWindow(scan);
        } else {
            position = take(scan.matches.toList()).orElse(scan.nextOffset);
        }
        if (!ended && isDone()) {
            stop();
        }
        keeping.hold(matches.sizeBytes() + window.sizeBytes());
    }

    /** Returns the offset of the first record for which the page has no room. */
    private OptionalLong take(List<TopicRecord> records) {
        for (TopicRecord record : records) {
            if (!matches.offer(record)) {
                return OptionalLong.of(record.getOffset());
            }
        }
        return OptionalLong.empty();
    }

    private void addToWindow(BatchScan scan) {
        windowStart = Math.min(windowStart, scan.fromOffset);
        if (scan.matches.hasOverflowed()) {
            window = scan.matches;
        } else {
            scan.matches.toList().forEach(window::push);
        }
        if (scan.nextOffset < position) {
            if (isProbing && scan.scannedBytes > 0) {
                metOffset = scan.nextOffset;
                window = new Matches(query.limit());
                goOnWith(halfWay());
            }
            return;
        }
        long records = position - windowStart;
        List<TopicRecord> oldestFirst = window.toList();
        OptionalLong leftOut = take(Lists.reverse(oldestFirst));
        if (leftOut.isPresent()) {
            position = leftOut.getAsLong() + 1;
        } else {
            position = window.hasOverflowed() ? oldestFirst.get(0).getOffset() : windowStart;
        }
        if (window.hasOverflowed() || isDone()) {
            stop();
        } else {
            goOnWith(nextWindow(records, scannedBytes - bytesBeforeWindow));
        }
    }

    /** The number of offsets in the window after one that was read to its end. */
    private long nextWindow(long records, long bytes) {
        if (isProbing && (bytes > 0 || position <= metOffset)) {
            isProbing = false;
            metOffset = NONE_MET;
            return 1;
        }
        isProbing |= bytes == 0 && records >= LARGE_HOLE;
        if (isProbing) {
            return metOffset == NONE_MET ? WINDOW_GROWTH * records : halfWay();
        }
        long affordable = Math.min(WINDOW_BYTES, maxScanBytes - scannedBytes) / (1 + bytes / records);
        return Math.min(WINDOW_GROWTH * records, affordable);
    }

    private long halfWay() {
        return (position - metOffset) / 2;
    }

    private void goOnWith(long records) {
        if (!isDone()) {
            cancelRead();
            openWindow(Math.max(1, records));
        }
    }

    /** Ends the search with the matches so far. */
    void stop() {
        end(Optional.empty());
    }

    private void end(Optional<Refusal> refusal) {
        if (!ended) {
            ended = true;
            cancelRead();
            reading.close();
            keeping.close();
            coverage.setFromOffset(Math.min(startOffset, position)).setUntilOffset(Math.max(startOffset, position));
            onFound.accept(new Found(matches.toList(), coverage.build(), scannedBytes, refusal));
        }
    }

    private void cancelRead() {
        if (read != null) {
            read.cancel();
        }
    }

    @Override
    public boolean isReady() {
        return true;
    }

    @Override
    public Optional<Decoder> decoderFor(List<StoredBatch> batches) {
        return Optional.of(this);
    }

    @Override
    public void onSlice(Slice slice) {
        throw new IllegalStateException("a search decodes all batches");
    }

    @Override
    public void onMarks(Marks marks, long nextOffset) {}

    @Override
    public void onFinished() {
        stop();
    }

    @Override
    public void onRefused(Refusal refusal) {
        end(Optional.of(refusal));
    }
}

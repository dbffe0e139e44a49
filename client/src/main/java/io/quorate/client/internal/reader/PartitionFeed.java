/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.reader;

import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReceivedRecord;
import io.quorate.client.consumer.Gap;
import io.quorate.client.consumer.TopicPartition;
import io.quorate.client.internal.net.ClientLoop;
import io.quorate.client.internal.reader.ReadPump.Item;
import io.quorate.v1.ReadBatch;
import io.quorate.wire.CodecUnavailableException;
import io.quorate.wire.InvalidBatchException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the batches that a {@link ReadPump} fetches, on the caller's thread. It never waits.
 *
 * <p>Invariant: {@code position} passes an offset only with its record, or if the node has said that it has none.
 * Anything else is an {@link Obstacle}, and never becomes a silent gap.
 */
public final class PartitionFeed {
    /** Called on the loop. */
    public interface Listener {
        /** The next {@link PartitionFeed#read} finds something. */
        void onNews();

        /** A node has named the end of the log, which for a committed reader is the stable offset. */
        default void onReport(long endOffset, KnownHoles holes) {}

        /** A linearizable read has begun, so no earlier report of a higher end holds. A report follows. */
        default void onCurrentEnd(long endOffset) {}

        /** A node has named the {@link ReadStart#sweptOffset} with which another read would go on. */
        default void onSwept(long sweptOffset) {}
    }

    /** Makes the object that the application gets for a record. */
    public interface Wrapper<T> {
        T wrap(ReceivedRecord record, long appendTimeMillis);
    }

    /** The reason why no record follows. It stays until the caller {@linkplain PartitionFeed#pass passes} it. */
    public sealed interface Obstacle {
        record Missing(Gap gap) implements Obstacle {}

        /** Only a retriable error may be passed. */
        record Failed(QuorateException error) implements Obstacle {}

        record End() implements Obstacle {}
    }

    /** One call stops decoding when its records take this much memory. */
    private static final long MAX_DECODED_BYTES = 4 << 20;

    private final ClientLoop loop;
    private final TopicPartition partition;
    private final Queue<Item> queue = new ConcurrentLinkedQueue<>();
    private final ReadPump pump;
    /** The rest of the present response. The first batch may be {@code open}. */
    private final Deque<ReadBatch> batches = new ArrayDeque<>();

    private @Nullable OpenBatch open;
    private Optional<Obstacle> obstacle = Optional.empty();
    private long position;
    /** See {@link Item.Chunk}. */
    private long holesBelow;

    private long holeGeneration;
    /** Memory that was freed since the pump was last told. Unpacking makes it negative. */
    private long freedBytes;

    /** Loop only. */
    public PartitionFeed(
            ReaderScope scope,
            TopicPartition partition,
            ReaderConfig config,
            ReadStart start,
            Demand demand,
            Listener listener) {
        this.loop = scope.cluster().loop();
        this.partition = partition;
        this.position = start.offset();
        this.pump = new ReadPump(scope, partition, config, start, queue, demand, listener);
    }

    /** Begins to fetch. Loop only. */
    public void start() {
        pump.start();
    }

    /** Begins to report the end of the log, and fetches nothing. Loop only. */
    public void startPaused() {
        pump.startPaused();
    }

    /** Returns the next records, up to the next obstacle. */
    public <T> List<T> read(long maxRecords, Wrapper<T> wrapper) {
        List<T> records = new ArrayList<>();
        long bytes = 0;
        while (obstacle.isEmpty() && records.size() < maxRecords && bytes < MAX_DECODED_BYTES) {
            ReadBatch batch = batches.peek();
            if (batch == null) {
                if (!records.isEmpty()) {
                    // A hole after them is left to the next call, so that a consumer gets a turn to pass it.
                    break;
                }
                position = Math.max(position, holesBelow);
                if (takeItem()) {
                    continue;
                }
                break;
            }
            // Ending between two batches lets other partitions have their turn.
            if (open == null
                    && !records.isEmpty()
                    && OpenBatch.recordsFrom(batch, position) > maxRecords - records.size()) {
                break;
            }
            bytes += decodeNext(batch, wrapper, records);
        }
        if (freedBytes != 0) {
            pump.consumed(freedBytes);
            freedBytes = 0;
        }
        return records;
    }

    private boolean takeItem() {
        Item item = queue.poll();
        if (item instanceof Item.Chunk chunk) {
            batches.addAll(chunk.batches());
            holesBelow = chunk.holesBelow();
            holeGeneration = chunk.holeGeneration();
        } else if (item instanceof Item.Trouble trouble) {
            obstacle = Optional.of(new Obstacle.Failed(trouble.error()));
        } else if (item instanceof Item.End) {
            obstacle = Optional.of(new Obstacle.End());
        }
        return item != null;
    }

    /** Adds at most one record, and returns its memory. */
    private <T> long decodeNext(ReadBatch batch, Wrapper<T> wrapper, List<T> records) {
        position = Math.max(position, Math.min(batch.getBaseOffset(), holesBelow));
        if (batch.getBaseOffset() > position) {
            fail(damage("the next batch starts at offset " + batch.getBaseOffset() + ": records are missing"));
            return 0;
        }
        try {
            if (open == null) {
                open = new OpenBatch(batch, holesBelow > 0);
                freedBytes -= open.unpackedBytes();
            }
            long end = open.endOffset();
            long bytes = 0;
            if (position < end) {
                ReceivedRecord record = open.recordFrom(partition.partition(), position);
                if (!record.headers().isEmpty() && open.isLost()) {
                    stopAt(new Gap.Lost(partition, position, end));
                    return 0;
                }
                records.add(wrapper.wrap(record, batch.getAppendTimeMs()));
                bytes = OpenBatch.memoryOf(record);
                position = record.offset() + 1;
            }
            if (position >= end) {
                dropBatch();
            }
            return bytes;
        } catch (InvalidBatchException e) {
            reject(batch, String.valueOf(e.getMessage()));
        } catch (CodecUnavailableException e) {
            // The batch is sound, so it must not become a gap that the application may accept.
            fail(new QuorateException("INVALID_ARGUMENT", what() + e.getMessage(), false, Outcome.NOT_APPLIED, e));
        }
        return 0;
    }

    private void reject(ReadBatch batch, String problem) {
        if (OpenBatch.isIntact(batch, holesBelow > 0)) {
            stopAt(new Gap.Undecodable(partition, position, Math.max(position, OpenBatch.endOf(batch)), problem));
        } else {
            fail(damage("the batch at offset " + batch.getBaseOffset() + " is damaged: " + problem));
        }
    }

    private void stopAt(Gap gap) {
        obstacle = Optional.of(new Obstacle.Missing(gap));
        dropBatch();
    }

    private void dropBatch() {
        freedBytes += batches.remove().getBatch().size() + (open == null ? 0 : open.unpackedBytes());
        open = null;
    }

    private void fail(QuorateException error) {
        obstacle = Optional.of(new Obstacle.Failed(error));
        batches.clear();
        open = null;
        close();
    }

    private QuorateException damage(String problem) {
        return new QuorateException(
                "CORRUPT_REPLICA",
                what() + problem + ". Nothing was skipped; look at the logs of the partition's replicas",
                false,
                Outcome.NOT_APPLIED,
                null);
    }

    private String what() {
        return "read of " + partition + " at offset " + position + ": ";
    }

    /** The obstacle after the records that were returned, if {@link #read} has met one. */
    public Optional<Obstacle> obstacle() {
        return obstacle;
    }

    /** Goes on after the obstacle. */
    public void pass() {
        if (obstacle.orElseThrow() instanceof Obstacle.Missing missing) {
            position = missing.gap().nextOffset();
        }
        obstacle = Optional.empty();
    }

    /** The offset of the next record that {@link #read} returns. */
    public long position() {
        return position;
    }

    /** See {@link io.quorate.client.Reader#staleness}. Any thread. */
    public Optional<Duration> staleness() {
        return pump.staleness();
    }

    /** The generation with which a read goes on from {@link #position}, if aborted records come before it; else 0. */
    public long holeGeneration() {
        return position == holesBelow ? holeGeneration : 0;
    }

    /** Where an open transaction ends the log, as of the last response; empty if none does. Any thread. */
    public OptionalLong stableOffset() {
        return pump.stableOffset();
    }

    /** The records that are missing so far were replaced by ones below this offset. */
    long floor() {
        return pump.floor();
    }

    /** Whether there are further records, a hole or an obstacle. */
    public boolean hasNews() {
        return obstacle.isPresent() || !batches.isEmpty() || position < holesBelow || !queue.isEmpty();
    }

    /** Whether a batch is unpacked. A caller of many feeds stays with this one then, so that it holds only one. */
    public boolean isWithinBatch() {
        return open != null;
    }

    /** Frees the unpacked batch. The next {@link #read} unpacks it again. */
    public void leaveBatch() {
        if (open != null) {
            pump.consumed(open.unpackedBytes());
            open = null;
        }
    }

    /** Ends the read, and gives its memory back. Any thread. */
    public void close() {
        loop.executeUnlessEnded(() -> pump.tasks().guard(pump::close));
    }
}

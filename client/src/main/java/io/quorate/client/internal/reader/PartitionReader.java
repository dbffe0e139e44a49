/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.reader;

import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Kind;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReceivedRecord;
import io.quorate.client.consumer.Gap;
import io.quorate.client.consumer.TopicPartition;
import io.quorate.client.internal.net.ClientLoop;
import io.quorate.client.internal.net.Durations;
import io.quorate.client.internal.net.Futures;
import io.quorate.client.internal.reader.PartitionFeed.Obstacle;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** A {@link Reader} over a {@link PartitionFeed}: it waits, stops at its bounds, and turns obstacles into errors. */
public final class PartitionReader implements Reader {
    private final ClientLoop loop;
    private final ReaderScope scope;
    private final long untilOffset;
    private final Demand demand;
    private final Consumer<PartitionReader> onNews;
    private final Semaphore news = new Semaphore(0);
    private final PartitionFeed feed;
    private final TopicPartition partition;

    /** A read from the start is taken for a table. One from an offset or a time is a range. */
    private final boolean isFromStart;

    /** The position that the reader would have if it had met no hole. */
    private long positionWithoutHoles;

    private long remainingRecords;
    private volatile long position;
    private volatile boolean finished;
    private volatile boolean closed;

    private PartitionReader(
            ReaderScope scope,
            TopicPartition partition,
            ReaderConfig config,
            ReadStart start,
            Demand demand,
            Consumer<PartitionReader> onNews) {
        this.scope = scope;
        this.loop = scope.cluster().loop();
        this.untilOffset = config.untilOffset().orElse(Long.MAX_VALUE);
        this.remainingRecords = config.limit() > 0 ? config.limit() : Long.MAX_VALUE;
        this.position = start.offset();
        this.positionWithoutHoles = start.offset();
        this.partition = partition;
        this.isFromStart = config.position() instanceof ReaderConfig.Position.Earliest;
        this.demand = demand;
        this.onNews = onNews;
        this.feed = new PartitionFeed(scope, partition, config, start, demand, this::tell);
    }

    /** Opens a reader, and begins to fetch. Loop only. */
    public static PartitionReader open(
            ReaderScope scope, String topic, int partition, ReaderConfig config, ReadStart start) {
        Demand demand = new Demand(scope.cluster().loop());
        return open(scope, new TopicPartition(topic, partition), config, start, demand, reader -> {});
    }

    /**
     * Opens one of several readers with the same caller. Loop only.
     *
     * @param onNews called when something has arrived for {@link #pollNow}, from any thread
     */
    static PartitionReader open(
            ReaderScope scope,
            TopicPartition partition,
            ReaderConfig config,
            ReadStart start,
            Demand demand,
            Consumer<PartitionReader> onNews) {
        PartitionReader reader = new PartitionReader(scope, partition, config, start, demand, onNews);
        scope.open().add(reader);
        reader.finished = config.untilOffset().isPresent() && start.offset() >= reader.untilOffset;
        if (!reader.finished) {
            reader.feed.start();
        }
        return reader;
    }

    private void tell() {
        news.release();
        onNews.accept(this);
    }

    @Override
    public List<ReceivedRecord> poll(Duration timeout) {
        loop.checkNotCurrent();
        long deadline = loop.nanoTime() + Durations.nanos(timeout);
        List<ReceivedRecord> records = pollNow();
        while (records.isEmpty() && !finished && awaitNews(deadline)) {
            records = pollNow();
        }
        return records;
    }

    private boolean awaitNews(long deadline) {
        demand.want();
        try {
            return news.tryAcquire(deadline - loop.nanoTime(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            throw Futures.interrupted(e);
        }
    }

    /** As {@link #poll}, without waiting. */
    List<ReceivedRecord> pollNow() {
        news.drainPermits();
        if (finished) {
            return List.of();
        }
        if (closed) {
            throw new IllegalStateException("the reader has been closed");
        }
        if (lacksKeys()) {
            finished = true;
            throw partOfTable();
        }
        // At least one, so that the highest offset of all meets its refusal.
        long wanted = Math.max(1, Math.min(remainingRecords, untilOffset - position));
        List<ReceivedRecord> records = feed.read(wanted, (record, appendTimeMillis) -> record);
        if (feed.position() > untilOffset) {
            // Holes have taken the feed beyond the bound.
            records.removeIf(record -> record.offset() >= untilOffset);
        }
        remainingRecords -= records.size();
        positionWithoutHoles += records.size();
        if (feed.position() != position) {
            advance();
        }
        if (records.isEmpty() && !finished && !lacksKeys()) {
            feed.obstacle().ifPresent(this::report);
        }
        return records;
    }

    private void advance() {
        position = Math.min(feed.position(), untilOffset);
        if (lacksKeys()) {
            // The next poll throws, so that the caller gets the last records first.
            feed.close();
            tell();
        } else if (position >= untilOffset || remainingRecords == 0) {
            finished = true;
            feed.close();
        }
    }

    /** Whether the read has reached its bound over holes whose records may have been replaced beyond it. */
    private boolean lacksKeys() {
        return isFromStart
                && position >= untilOffset
                && remainingRecords > 0
                && positionWithoutHoles < position
                && feed.floor() > untilOffset;
    }

    private QuorateException partOfTable() {
        return new QuorateException(
                Kind.INVALID_ARGUMENT.name(),
                "the read of " + partition + " has ended before offset " + untilOffset
                        + ", and keys may be missing, because compaction keeps only their later records; for a whole"
                        + " table, read up to offset " + feed.floor()
                        + " or to the end; for a range, begin at an offset",
                false,
                Outcome.NOT_APPLIED,
                null,
                Map.of("field", "until_offset", "floor", Long.toString(feed.floor())),
                null);
    }

    private void report(Obstacle obstacle) {
        if (obstacle instanceof Obstacle.Failed failed) {
            if (failed.error().isRetriable()) {
                feed.pass();
            }
            throw failed.error();
        }
        if (obstacle instanceof Obstacle.Missing missing) {
            if (missing.gap() instanceof Gap.Lost) {
                feed.pass();
                advance();
                throw error(Kind.RECORDS_LOST, missing.gap(), "; poll again to go on behind them");
            }
            feed.close();
            throw error(
                    missing.gap() instanceof Gap.Undecodable ? Kind.CORRUPT_BATCH : Kind.CORRUPT_REPLICA,
                    missing.gap(),
                    (missing.gap() instanceof Gap.Undecodable ? ". The replica is not damaged" : "")
                            + ". Nothing was skipped; a new read can begin behind them, at offset "
                            + missing.gap().nextOffset());
        }
        finished = true;
    }

    private static QuorateException error(Kind kind, Gap gap, String cure) {
        return new QuorateException(
                kind.name(),
                gap.describe() + cure,
                kind == Kind.RECORDS_LOST,
                Outcome.NOT_APPLIED,
                null,
                Map.of(
                        "first_offset",
                        Long.toString(gap.firstOffset()),
                        "next_offset",
                        Long.toString(gap.nextOffset())),
                null);
    }

    int partition() {
        return partition.partition();
    }

    /** Whether {@link #pollNow} has something to return or to throw. */
    boolean hasNews() {
        return !finished && (closed || lacksKeys() || feed.hasNews());
    }

    /** See {@link PartitionFeed#isWithinBatch}. */
    boolean isWithinBatch() {
        return feed.isWithinBatch();
    }

    @Override
    public boolean isFinished() {
        return finished;
    }

    @Override
    public long position() {
        return position;
    }

    @Override
    public Optional<Duration> staleness() {
        return feed.staleness();
    }

    @Override
    public OptionalLong heldBackAt() {
        OptionalLong stable = feed.stableOffset();
        return position >= stable.orElse(Long.MAX_VALUE) ? stable : OptionalLong.empty();
    }

    @Override
    public void close() {
        if (!closed) {
            closed = true;
            feed.close();
            tell();
            scope.open().remove(this);
        }
    }
}

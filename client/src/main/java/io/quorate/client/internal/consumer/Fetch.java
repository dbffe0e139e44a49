/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.consumer;

import static java.util.Objects.requireNonNull;

import io.quorate.client.QuorateException;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.consumer.TopicPartition;
import io.quorate.client.internal.reader.KnownHoles;
import io.quorate.client.internal.reader.PartitionFeed;
import io.quorate.client.internal.reader.ReadStart;
import io.quorate.client.internal.route.ReadSource;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One read of a claimed partition: the loop finds its first offset and opens its feed. A seek or pause replaces it. */
final class Fetch implements PartitionFeed.Listener {
    static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final Logger LOG = LoggerFactory.getLogger(Fetch.class);

    private final ConsumerParts parts;
    private final Claim claim;
    private final Position from;
    private final boolean paused;
    private final LongConsumer onFound;
    private final Runnable onNews;
    private volatile Optional<PartitionFeed> feed = Optional.empty();
    private volatile boolean closed;

    /** @param onFound gets the first offset, on the loop, and never after {@link #close} has returned */
    Fetch(ConsumerParts parts, Claim claim, Position from, boolean paused, LongConsumer onFound, Runnable onNews) {
        this.parts = parts;
        this.claim = claim;
        this.from = from;
        this.paused = paused;
        this.onFound = onFound;
        this.onNews = onNews;
    }

    void startIn(long delayNanos) {
        parts.onLoop(() -> parts.tasks().schedule(delayNanos, this::find));
    }

    private void find() {
        if (closed) {
            return;
        }
        TopicPartition name = claim.partition();
        ReadStart.at(from, parts.cluster(), name.topic(), name.partition(), ReadSource.of(parts.following()))
                .whenComplete((start, error) -> parts.onLoop(() -> {
                    if (error == null) {
                        open(start);
                    } else {
                        noteTrouble((QuorateException) requireNonNull(error.getCause()));
                        startIn(RETRY_NANOS);
                    }
                }));
    }

    private synchronized void open(ReadStart found) {
        if (closed) {
            return;
        }
        if (found.groupId() != 0 && found.groupId() != claim.groupId()) {
            // The offset is one of another topic with this name.
            startIn(RETRY_NANOS);
            return;
        }
        if (!(from instanceof Position.Offset)) {
            claim.generations().restart(found.offset(), found.lastGeneration());
        }
        onFound.accept(found.offset());
        ReadStart start = new ReadStart(
                found.offset(),
                found.proven(),
                claim.groupId(),
                claim.generations().before(found.offset()),
                claim.sweptOffset(),
                found.stableOffset());
        PartitionFeed opened =
                new PartitionFeed(parts.scope(), claim.partition(), parts.following(), start, parts.demand(), this);
        feed = Optional.of(opened);
        if (paused) {
            opened.startPaused();
        } else {
            opened.start();
        }
    }

    void noteTrouble(QuorateException error) {
        if (!closed && claim.onTrouble(error)) {
            LOG.warn("{} cannot be read, and the consumer keeps trying: {}", claim.partition(), error.getMessage());
        }
    }

    @Override
    public void onNews() {
        onNews.run();
    }

    @Override
    public void onReport(long endOffset, KnownHoles holes) {
        claim.setStableOffset(feed.map(PartitionFeed::stableOffset).orElse(OptionalLong.empty()));
        claim.onReport(endOffset, holes, parts.loop().nanoTime());
    }

    @Override
    public void onCurrentEnd(long endOffset) {
        claim.onCurrentEnd(endOffset);
    }

    @Override
    public synchronized void onSwept(long sweptOffset) {
        if (!closed) {
            claim.setSweptOffset(OptionalLong.of(sweptOffset));
        }
    }

    Optional<PartitionFeed> feed() {
        return feed;
    }

    synchronized void close() {
        closed = true;
        feed.ifPresent(PartitionFeed::close);
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.read;

import static java.util.Objects.requireNonNull;

import io.quorate.cli.base.CliException;
import io.quorate.cli.output.Terminal;
import io.quorate.client.QuorateException;
import io.quorate.client.consumer.Checkpoint;
import io.quorate.client.consumer.Consumer;
import io.quorate.client.consumer.Gap;
import io.quorate.client.consumer.GroupConsumer;
import io.quorate.client.consumer.PartitionListener;
import io.quorate.client.consumer.TopicPartition;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Remembers how far the output of a {@link GroupReader} is written, and commits that. Thread-safe. */
final class WrittenOffsets implements PartitionListener, Gap.Handler {
    private static final long COMMIT_EVERY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final String REPEATED = "the last printed records may be printed again";

    private final Terminal terminal;
    /** An entry stays until its commit is acknowledged, so a commit that fails is repeated. */
    private final Map<TopicPartition, Checkpoint> uncommitted = new ConcurrentHashMap<>();

    /** The last offset that was added for each partition. */
    private final Map<TopicPartition, Long> ends = new ConcurrentHashMap<>();

    private volatile @Nullable GroupConsumer member;
    private CompletableFuture<Void> underWay = CompletableFuture.completedFuture(null);
    private long lastCommitNanos = System.nanoTime();

    WrittenOffsets(Terminal terminal) {
        this.terminal = terminal;
    }

    /** Sets the member. It is created after this object, which is a part of its configuration. */
    void commitAs(GroupConsumer created) {
        member = created;
    }

    void add(Checkpoint written) {
        uncommitted.put(written.partition(), written);
        ends.put(written.partition(), written.nextOffset());
    }

    /**
     * Adds the end of each partition that is written completely, so that the lag becomes 0 even if aborted records come
     * last. The position of the member counts only the records of earlier polls.
     */
    void addEnds() {
        requireNonNull(member).progress().forEach((partition, progress) -> {
            long position = progress.position().orElse(0);
            if (progress.lag().orElse(1) == 0 && position > ends.getOrDefault(partition, 0L)) {
                add(new Checkpoint(partition, 0, position));
            }
        });
    }

    /** Starts a commit without waiting, so that printing goes on while the coordinator changes. */
    synchronized void commitIfDue() {
        if (!underWay.isDone() || System.nanoTime() - lastCommitNanos < COMMIT_EVERY_NANOS) {
            return;
        }
        addEnds();
        if (!uncommitted.isEmpty()) {
            lastCommitNanos = System.nanoTime();
            List<Checkpoint> sent = List.copyOf(uncommitted.values());
            underWay = requireNonNull(member)
                    .commitAsync(sent)
                    .thenRun(() -> sent.forEach(done -> uncommitted.remove(done.partition(), done)));
        }
    }

    /** @throws CliException if the commit fails */
    void commitLast() {
        commit(Set.copyOf(uncommitted.keySet()));
    }

    private void commit(Set<TopicPartition> partitions) {
        List<Checkpoint> last = partitions.stream()
                .map(uncommitted::remove)
                .filter(Objects::nonNull)
                .toList();
        try {
            if (!last.isEmpty()) {
                requireNonNull(member).commit(last);
            }
        } catch (QuorateException e) {
            throw CliException.of(e, REPEATED);
        }
    }

    @Override
    public void onRevoked(Consumer consumer, Set<TopicPartition> partitions) {
        try {
            commit(partitions);
        } catch (CliException e) {
            terminal.error(String.valueOf(e.getMessage()));
        }
    }

    @Override
    public void onLost(Consumer consumer, Set<TopicPartition> partitions) {
        boolean repeats = uncommitted.keySet().removeAll(partitions);
        terminal.error("this member has lost " + new TreeSet<>(partitions) + (repeats ? ": " + REPEATED : ""));
    }

    /** Reports missing records and commits the place behind them, so that they are reported once. */
    @Override
    public void onGap(Gap gap) {
        terminal.error(gap.describe());
        add(new Checkpoint(gap.partition(), 0, gap.nextOffset()));
    }
}

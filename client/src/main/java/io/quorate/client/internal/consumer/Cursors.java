/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.consumer;

import static java.util.Objects.requireNonNull;

import io.quorate.client.Admin.TopicInfo;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.consumer.Checkpoint;
import io.quorate.client.consumer.CheckpointSource;
import io.quorate.client.consumer.Consumer;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.Gap;
import io.quorate.client.consumer.PartitionListener;
import io.quorate.client.consumer.StoredCheckpoint;
import io.quorate.client.consumer.TopicPartition;
import io.quorate.client.internal.checkpoint.CheckpointException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Opens and closes the cursors of a consumer as its claims change, and tells the application's listener. Polling thread
 * only, except {@link #all} and {@link #isOfDeletedTopic}.
 */
final class Cursors {
    private final ConsumerParts parts;
    private final Assigner assigner;
    private final PartitionListener listener;
    private final Map<TopicPartition, Cursor> cursors = new ConcurrentHashMap<>();
    /** Claims whose change is not carried out yet. They wait here if the application's code throws. */
    private final Set<Claim> changed = new LinkedHashSet<>();
    /** The partitions that existed at the start or were read since, and where the consumer left them. */
    private final Map<TopicPartition, Checkpoint> known = new HashMap<>();
    /** The partitions that were last given up because their topic was deleted, and their group ids. */
    private final Map<TopicPartition, Long> deleted = new ConcurrentHashMap<>();

    Cursors(ConsumerParts parts, Assigner assigner, List<TopicInfo> topics) {
        this.parts = parts;
        this.assigner = assigner;
        this.listener = parts.config().listener();
        for (TopicInfo topic : topics) {
            topic.partitions().forEach(info -> {
                TopicPartition partition = new TopicPartition(topic.name(), info.partition());
                known.put(partition, new Checkpoint(partition, info.groupId(), 0));
            });
        }
    }

    /** The assigned partitions. Any thread may read the map. */
    Map<TopicPartition, Cursor> all() {
        return cursors;
    }

    boolean isOfDeletedTopic(Checkpoint checkpoint) {
        return checkpoint.groupId() <= deleted.getOrDefault(checkpoint.partition(), -1L);
    }

    /** Whether the assigner has posted changes that are not carried out. */
    boolean hasChanges() {
        parts.inbox().drainTo(changed);
        return !changed.isEmpty();
    }

    /** Whether the changes take a partition away. */
    boolean hasEndedClaims() {
        return hasChanges() && changed.stream().anyMatch(claim -> claim.state() != Claim.State.OWNED);
    }

    /**
     * Whether the changes have to wait for all handlers. A listener is promised that none runs. And a member that has
     * lost its partitions must not join anew while the handler still hangs that has cost it them.
     */
    boolean changesNeedRest() {
        return !listener.equals(ConsumerConfig.DEFAULT.listener())
                || changed.stream().anyMatch(claim -> claim.state() == Claim.State.LOST && !claim.isDeleted());
    }

    /** Carries out the changes that the assigner has posted. No record may be under way. */
    void update(Consumer consumer) {
        update(consumer, claim -> false);
    }

    /**
     * Carries out the changes of those partitions that are at rest. Returns whether there were any.
     *
     * @param busy whether records of a claim are under way
     */
    boolean update(Consumer consumer, Predicate<Claim> busy) {
        if (!hasChanges()) {
            return false;
        }
        List<Claim> ended = new ArrayList<>();
        List<Claim> begun = new ArrayList<>();
        changed.forEach(claim -> (claim.state() == Claim.State.OWNED ? begun : ended).add(claim));
        ended.removeIf(busy);
        if (!ended.isEmpty()) {
            ended.forEach(changed::remove);
            try {
                giveUp(consumer, ended.stream().filter(this::isOpen).toList());
            } finally {
                assigner.release(ended);
            }
        }
        begun.removeIf(claim -> cursors.containsKey(claim.partition()));
        open(consumer, begun);
        return !ended.isEmpty() || !begun.isEmpty();
    }

    void giveUpAll(Consumer consumer) {
        giveUp(consumer, cursors.values().stream().map(Cursor::claim).toList());
    }

    private boolean isOpen(Claim claim) {
        Cursor cursor = cursors.get(claim.partition());
        return cursor != null && cursor.claim() == claim;
    }

    private void giveUp(Consumer consumer, List<Claim> claims) {
        List<Claim> lost = new ArrayList<>();
        List<Claim> revoked = new ArrayList<>();
        claims.forEach(claim -> (claim.isExclusive() && !claim.isDeleted() ? revoked : lost).add(claim));
        lost.forEach(this::close);
        try {
            tell(listener::onLost, consumer, lost);
            tell(listener::onRevoked, consumer, revoked);
        } finally {
            revoked.forEach(this::close);
        }
    }

    private void open(Consumer consumer, List<Claim> claims) {
        boolean told = false;
        try {
            for (Claim claim : claims) {
                Cursor cursor = new Cursor(parts, assigner, claim);
                cursors.put(claim.partition(), cursor);
                begin(cursor);
                // Another thread may have resumed the partition before it could see this cursor.
                cursor.askForTurn();
            }
            tell(listener::onAssigned, consumer, claims);
            told = true;
            claims.forEach(changed::remove);
        } finally {
            if (!told) {
                // The application is not ready for these partitions. The next poll offers them again.
                claims.stream().filter(this::isOpen).forEach(this::close);
            }
        }
    }

    private void begin(Cursor cursor) {
        Claim claim = cursor.claim();
        Optional<CheckpointSource> source = parts.config().checkpoints();
        Optional<StoredCheckpoint> stored =
                source.flatMap(checkpoints -> checkpoints.loadWithGeneration(claim.partition()));
        Checkpoint earlier = known.get(claim.partition());
        // An empty store asks for all records again, unless the group's commit is the only trace of where to start.
        boolean replays = source.isPresent() && !parts.hasMovingStart();
        long start = claim.startOffset();
        if (stored.isPresent() && cursor.isOfLinkedCluster(stored.get().checkpoint())) {
            resume(
                    cursor,
                    new Checkpoint(
                            claim.partition(), 0, stored.get().checkpoint().nextOffset()),
                    0);
        } else if (stored.isPresent()) {
            resumeStored(cursor, stored.get());
        } else if (replays) {
            cursor.seek(parts.config().start());
        } else if (earlier != null && earlier.groupId() < claim.groupId() && start <= 0) {
            // A commit of offset 0 may be a pinned start, so it does not prove that any member has reported the gap.
            resume(cursor, earlier, 0);
        } else if (earlier != null
                && earlier.groupId() > claim.groupId()
                && assigner.group().isEmpty()) {
            // A restore has brought an earlier topic back. A group goes on at its restored commit instead.
            cursor.beginAt(new Gap.Recreated(claim.partition(), earlier.nextOffset()));
        } else if (claim.isInherited()) {
            cursor.beginAtCommit(start, claim.committedGeneration(start));
        } else if (start != Claim.NONE) {
            cursor.moveTo(Position.offset(start));
        } else {
            cursor.beginAnew(
                    earlier == null ? Position.offset(0) : parts.config().start());
        }
    }

    private void resumeStored(Cursor cursor, StoredCheckpoint stored) {
        Checkpoint checkpoint = stored.checkpoint();
        if (isOfEarlierTopic(checkpoint, cursor.claim())) {
            cursor.beginAt(
                    new Gap.Recreated(cursor.claim().partition(), checkpoint.nextOffset()), () -> resumeMended(cursor));
        } else {
            resume(cursor, checkpoint, stored.lastGeneration());
        }
    }

    /** A gap handler agrees to miss records. That does not allow applying those of a restored topic twice. */
    private void resumeMended(Cursor cursor) {
        Claim claim = cursor.claim();
        parts.config()
                .checkpoints()
                .flatMap(source -> source.loadWithGeneration(claim.partition()))
                .ifPresent(stored -> {
                    Checkpoint checkpoint = stored.checkpoint();
                    if (isOfEarlierTopic(checkpoint, claim)) {
                        throw CheckpointException.ofEarlierTopic(
                                claim.partition(), checkpoint.groupId(), checkpoint.nextOffset(), claim.groupId());
                    }
                    resume(cursor, checkpoint, stored.lastGeneration());
                });
    }

    private static boolean isOfEarlierTopic(Checkpoint checkpoint, Claim claim) {
        return checkpoint.groupId() != 0 && checkpoint.groupId() < claim.groupId();
    }

    private static void resume(Cursor cursor, Checkpoint checkpoint, long lastGeneration) {
        Claim claim = cursor.claim();
        if (checkpoint.groupId() == 0 || checkpoint.groupId() == claim.groupId()) {
            long offset = checkpoint.nextOffset();
            long commit = claim.isInherited() ? claim.startOffset() : offset;
            if (lastGeneration == 0 && commit < offset) {
                cursor.beginAtCheckpointUnlessLost(offset, commit, claim.committedGeneration(commit));
            } else {
                cursor.beginAtCheckpoint(
                        offset, lastGeneration == 0 ? claim.committedGeneration(offset) : lastGeneration);
            }
        } else if (checkpoint.groupId() < claim.groupId()) {
            cursor.beginAt(new Gap.Recreated(claim.partition(), checkpoint.nextOffset()));
        } else {
            throw new IllegalStateException("the checkpoint of " + claim.partition() + " has the group id "
                    + checkpoint.groupId() + ", but the partition has " + claim.groupId()
                    + "; delete the checkpoint if it comes from another cluster, or from a topic that a restore has lost."
                    + " If it is from a copy of this topic, set its group id and generation to 0 instead");
        }
    }

    private void close(Claim claim) {
        if (claim.isDeleted()) {
            deleted.put(claim.partition(), claim.groupId());
        } else {
            deleted.remove(claim.partition());
        }
        requireNonNull(cursors.remove(claim.partition())).close();
        if (claim.processedOffset() != Claim.NONE) {
            known.put(claim.partition(), new Checkpoint(claim.partition(), claim.groupId(), claim.processedOffset()));
        }
    }

    private static void tell(BiConsumer<Consumer, Set<TopicPartition>> event, Consumer consumer, List<Claim> claims) {
        if (!claims.isEmpty()) {
            event.accept(
                    consumer, claims.stream().map(Claim::partition).collect(Collectors.toCollection(TreeSet::new)));
        }
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.archive.restore;

import io.quorate.internal.v1.ArchivedEnd;
import io.quorate.internal.v1.StoredRestore;
import io.quorate.logstore.StorageException;
import io.quorate.node.cluster.metadata.Change;
import io.quorate.node.cluster.metadata.MetadataCodec;
import io.quorate.node.cluster.metadata.MetadataStateMachine;
import io.quorate.node.cluster.metadata.Outcome;
import io.quorate.node.cluster.metadata.TopicState;
import io.quorate.node.cluster.queue.QueueDefinition;
import io.quorate.node.replication.archive.ArchiveManifest;
import io.quorate.node.replication.archive.ArchivedLog;
import io.quorate.node.replication.group.GroupLog;
import io.quorate.node.replication.group.GroupName;
import io.quorate.raft.log.LogEntry;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds the deleted topics of one name in the registry of a folder. After a missing or damaged object, it goes on at the next intact
 * manifest. A cluster may delete any number of topics, so only the last ones of other names are kept.
 */
public final class Deletions {
    /** So many topics of other names are kept, for a refusal to list. */
    public static final int LISTED = 10;

    /**
     * A topic as it was when it was deleted.
     *
     * @param origin present if the topic had come from the archive
     * @param folder the one that the cluster wrote then
     * @param ends of the partitions that were archived there for the deletion
     * @param queues those that read it
     */
    public record Deleted(
            TopicState topic,
            long millis,
            Optional<StoredRestore> origin,
            long folder,
            List<ArchivedEnd> ends,
            List<QueueDefinition> queues) {}

    /** A loss in the folder that may hide a topic of the name. */
    public record Gap(long fromMillis, long untilMillis, String sentence) {}

    private final Folder folder;
    private final String name;
    private final ArchivedLog log;
    private final List<Deleted> deleted = new ArrayList<>();
    private final Deque<Deleted> ofOtherNames = new ArrayDeque<>();
    private final PlanMemory memory;
    private long omitted;
    private final List<Gap> gaps = new ArrayList<>();

    /** Of the present entry. */
    private final List<Outcome> outcomes = new ArrayList<>();

    private final MetadataStateMachine registry = new MetadataStateMachine((entry, outcome) -> outcomes.add(outcome));

    // How far the registry has come, and why no further.
    private long index;
    private long stampMillis;
    private Optional<StorageException> fault = Optional.empty();

    private Deletions(Folder folder, String name, PlanMemory memory) {
        this.memory = memory;
        this.folder = folder;
        this.name = name;
        this.log = RegistryHistory.logOf(folder);
    }

    /** Blocks. The name is that for which {@link #gaps} count. */
    public static Deletions in(Folder folder, String name, PlanMemory memory) {
        Deletions deletions = new Deletions(folder, name, memory);
        deletions.replay();
        return deletions;
    }

    /** All of the name, and then the last {@link #LISTED} of other names. Each part has the oldest first. */
    public List<Deleted> all() {
        return Stream.concat(deleted.stream(), ofOtherNames.stream()).toList();
    }

    /** Counts the topics that were deleted within the folder's time, and are not in {@link #all}. */
    public long omitted() {
        return omitted;
    }

    /** Leaves out those that expiry may have made. */
    public List<Gap> gaps() {
        return gaps.stream().filter(gap -> isKept(gap.untilMillis())).toList();
    }

    /** Present if the last entries cannot be read. Any topic may have been deleted there. */
    public Optional<StorageException> faultAtEnd() {
        return fault;
    }

    /** Whether the objects of a time cannot have expired. The receipts do not tell, because each group deletes on its own. */
    public boolean isKept(long millis) {
        return millis
                >= Math.max(
                        folder.untilMillis() - folder.last().getKeepMs(),
                        registry.archive().getKeptFromMs());
    }

    private void replay() {
        readOn();
        for (ArchivedLog.Item item : log.items()) {
            if (item.isManifest()
                    && item.at().firstIndex() > index
                    && Intact.faultOf(() -> skipTo(ArchiveManifest.get(log.shelf(), item.name())))
                            .isEmpty()) {
                readOn();
            }
        }
    }

    private void readOn() {
        fault = Intact.faultOf(() -> log.read(index + 1, log.highestIndex(), this::apply));
    }

    private void skipTo(ArchiveManifest manifest) {
        Optional<Long> before = firstGroupId();
        long firstUnseen = registry.nextGroupId();
        log.snapshotOf(manifest).map(GroupLog::toGroup).ifPresent(registry::restore);
        index = manifest.snapshotIndex();
        long untilMillis = manifest.madeMillis();
        boolean isGone = before.isPresent() && !before.equals(firstGroupId());
        if (untilMillis > folder.fromMillis() && (isGone || hasNamelessGroup(firstUnseen))) {
            gaps.add(new Gap(
                    Math.max(stampMillis, folder.last().getBeganMs()),
                    untilMillis,
                    "the metadata lacks changes "
                            + (stampMillis == 0 ? "" : "from " + Instant.ofEpochMilli(stampMillis) + " ")
                            + "until " + Instant.ofEpochMilli(untilMillis)
                            + fault.map(cause -> " (" + cause.getMessage() + ")")
                                    .orElse("")));
        }
    }

    private Optional<Long> firstGroupId() {
        return registry.topic(name).map(topic -> topic.partitions().get(0).groupId());
    }

    /** Whether the folder has a group that came and went unseen. One that came while the name was taken had another name. */
    private boolean hasNamelessGroup(long firstUnseen) {
        long limit = firstGroupId().orElse(registry.nextGroupId());
        return Folder.groupIds(folder.bucket(), folder.id()).stream()
                .anyMatch(groupId -> groupId >= firstUnseen
                        && groupId < limit
                        && registry.nameOf(groupId).isEmpty());
    }

    private boolean apply(LogEntry entry) {
        List<StoredRestore> restores = registry.restores().all();
        List<QueueDefinition> queues = registry.queues().on(name);
        outcomes.clear();
        registry.apply(entry);
        index = entry.index();
        stampMillis = entry.timestampMillis() > 0 ? entry.timestampMillis() : stampMillis;
        for (Outcome outcome : outcomes) {
            if (outcome instanceof Outcome.TopicDeleted gone) {
                note(gone.topic(), entry, restores, gone.topic().name().equals(name) ? queues : List.of());
            }
        }
        return true;
    }

    private void note(
            TopicState topic, LogEntry entry, List<StoredRestore> restoresBefore, List<QueueDefinition> queues) {
        Optional<StoredRestore> origin = restoresBefore.stream()
                .filter(restore -> restore.getTopic().equals(topic.name()))
                .findFirst();
        // The deletion of an unfinished copy has taken no records.
        if (origin.stream().anyMatch(restore -> restore.getStage() != StoredRestore.Stage.STAGE_DONE)) {
            return;
        }
        List<ArchivedEnd> ends = MetadataCodec.decode(entry.payload()).change() instanceof Change.DeleteTopic delete
                ? MetadataCodec.archivedEndsOf(delete)
                : List.of();
        keep(new Deleted(
                topic,
                stampMillis,
                origin,
                registry.archive().getFolder(),
                ends,
                queues.stream().map(queue -> queue.keeping(name::equals)).toList()));
        boolean hadReceipt = registry.archive().getFolder() == folder.id()
                && registry.archive().getUntilMs() > 0;
        if (topic.name().equals(name) && hadReceipt && stampMillis < folder.fromMillis()) {
            gaps.add(new Gap(
                    stampMillis,
                    stampMillis,
                    "the receipts from before its deletion at " + Instant.ofEpochMilli(stampMillis) + " are missing"));
        }
    }

    private void keep(Deleted gone) {
        if (gone.topic().name().equals(name)) {
            long rows = 1L
                    + gone.topic().partitions().size() * (1L + gone.queues().size())
                    + gone.ends().size();
            memory.take(GroupName.METADATA, PlanMemory.ROW_BYTES * rows);
            deleted.add(gone);
            return;
        }
        ofOtherNames.add(gone);
        if (ofOtherNames.size() > LISTED && ofOtherNames.remove().millis() >= folder.fromMillis()) {
            omitted++;
        }
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.archive.restore.topic;

import io.quorate.internal.v1.ArchivedEnd;
import io.quorate.internal.v1.StoredRestore;
import io.quorate.node.api.Refusal;
import io.quorate.node.archive.api.TopicRestore;
import io.quorate.node.archive.restore.Deletions;
import io.quorate.node.archive.restore.Deletions.Deleted;
import io.quorate.node.archive.restore.Folder;
import io.quorate.node.archive.restore.PlanMemory;
import io.quorate.node.archive.restore.RestorePoint;
import io.quorate.node.cluster.metadata.TopicState;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Collects the topics in the archive that a request may mean. A name can be deleted and created many times. Blocks. */
final class Namesakes {
    /** A refusal lists this many topics. */
    private static final int LISTED = Deletions.LISTED;

    /** @param millis the time that a request names to get all of this topic */
    record Found(TopicState topic, long millis, Optional<Deleted> deletion, Supplier<RestorePoint> point) {
        boolean isDeleted() {
            return deletion.isPresent();
        }
    }

    private final TopicRestore.Request request;
    private final List<Folder> lives = new ArrayList<>();

    /** Those of the name, and the last ones of other names. The last one is first. */
    private final List<Deleted> deleted = new ArrayList<>();

    /** For {@link #deleted}. */
    private final PlanMemory memory = new PlanMemory(RestorePoint.Workers.ONE.memoryBytes());

    /** Counts the older topics of other names. */
    private long omitted;

    /** By the group id of partition 0, as the latest life has left each. */
    private final Map<Long, Found> found = new LinkedHashMap<>();

    /** The times of those that were restored under the same name. They go on in their copies, and so are no further choice. */
    private final Set<Long> continued = new TreeSet<>();

    private final List<Deletions.Gap> gaps = new ArrayList<>();

    /** A restore under the same name has begun then without a question. So no earlier gap hides a further choice. */
    private long settledMillis = -1;

    Namesakes(TopicRestore.Request request) {
        this.request = request;
    }

    /**
     * Add the latest life first.
     *
     * @param untilMillis the folder has all that was acknowledged before this time
     * @param flushed the ends that were archived for this request
     */
    void add(Folder folder, long untilMillis, List<ArchivedEnd> flushed) {
        lives.add(folder);
        boolean hasTime = request.atMillis() != 0;
        Deletions deletions = Deletions.in(folder, request.source(), memory);
        omitted += deletions.omitted();
        // A time tells the topic, and its cut finds out whether the registry reaches that far.
        if (!hasTime && deletions.faultAtEnd().isPresent()) {
            throw deletions.faultAtEnd().orElseThrow();
        }
        gaps.addAll(deletions.gaps());
        // The registry's log is older than its folder, so it may tell of a deletion whose records a former folder has.
        deletions.all().stream().filter(gone -> !deleted.contains(gone)).forEach(deleted::add);
        deleted.sort(Comparator.comparingLong(Deleted::millis).reversed());
        deleted.stream()
                .filter(gone -> gone.topic().name().equals(request.source()))
                .filter(gone -> !hasTime || gone.millis() == request.atMillis())
                .filter(gone -> has(folder, gone) || (hasHad(folder, gone) && deletions.isKept(gone.millis())))
                .takeWhile(gone -> all().size() <= LISTED)
                .forEach(gone -> add(
                        new Found(
                                gone.topic(),
                                gone.millis(),
                                Optional.of(gone),
                                () -> RestorePoint.ofDeleted(folder, gone, request.acceptsLoss())),
                        gone.origin()));
        long atMillis = hasTime ? request.atMillis() : untilMillis;
        if (reaches(folder, untilMillis, atMillis) && (!hasTime || found.isEmpty())) {
            List<ArchivedEnd> ends = new ArrayList<>(flushed);
            deleted.stream().filter(gone -> hasHad(folder, gone)).forEach(gone -> ends.addAll(gone.ends()));
            Supplier<RestorePoint> cut = () -> atMillis > untilMillis
                    ? RestorePoint.ofTopicPastReceipt(folder, request.source(), atMillis, request.acceptsLoss())
                    : RestorePoint.ofTopic(folder, request.source(), atMillis, request.acceptsLoss(), ends);
            RestorePoint point = cut.get();
            // Each life may have another topic of the name, and at most one is restored. So only the first keeps its
            // plan.
            Supplier<RestorePoint> kept = found.isEmpty() ? () -> point : cut;
            point.registry()
                    .topic(request.source())
                    .filter(topic ->
                            point.registry().restores().unfinished(topic.name()).isEmpty())
                    .ifPresent(topic -> add(
                            new Found(topic, atMillis, Optional.empty(), kept),
                            point.registry().restores().of(topic.name())));
        }
    }

    boolean reaches(Folder folder, long untilMillis, long atMillis) {
        return atMillis >= folder.fromMillis() && (atMillis <= untilMillis || request.isPastReceipt());
    }

    private void add(Found topic, Optional<StoredRestore> origin) {
        found.putIfAbsent(topic.topic().partitions().get(0).groupId(), topic);
        origin.filter(restore -> restore.getSource().equals(request.source()) && restore.getAtMs() != topic.millis())
                .ifPresent(restore -> continued.add(restore.getAtMs()));
        origin.filter(restore -> restore.getSource().equals(request.source()) && restore.getAskedMs() == 0)
                .ifPresent(restore -> settledMillis = Math.max(settledMillis, restore.getBeganMs()));
    }

    /** False also if the topic was deleted before any of it was archived. It would look like an empty one. */
    private static boolean has(Folder folder, Deleted gone) {
        return gone.millis() >= folder.fromMillis()
                && gone.topic().partitions().stream()
                        .anyMatch(partition ->
                                !folder.logOf(partition.groupId()).items().isEmpty());
    }

    /** Whether the topic was archived for its deletion, whatever is left of that. */
    private static boolean hasHad(Folder folder, Deleted gone) {
        return gone.millis() >= folder.fromMillis()
                && gone.folder() == folder.id()
                && !gone.ends().isEmpty();
    }

    /** Whether the archive may have more than {@link #all}. */
    boolean hasGaps() {
        return !openGaps().isEmpty();
    }

    private List<String> openGaps() {
        return gaps.stream()
                .filter(gap -> gap.fromMillis() > settledMillis)
                .map(Deletions.Gap::sentence)
                .toList();
    }

    private String aboutGaps() {
        List<String> open = openGaps();
        return hasGaps()
                ? "; a deleted one may be hidden, because " + open.get(0)
                        + (open.size() > 1 ? ", and for " + (open.size() - 1) + " more gaps" : "")
                        + "; for that one, choose an earlier time, or bring back the objects, which `quorate archive verify` names"
                : "";
    }

    List<Folder> lives() {
        return lives;
    }

    /** The newest first. */
    List<Found> all() {
        return found.values().stream()
                .filter(topic -> !continued.contains(topic.millis()))
                .sorted(Comparator.comparingLong(Found::millis).reversed())
                .toList();
    }

    Refusal ambiguous() {
        String choices = all().stream()
                .limit(LISTED)
                .map(topic -> "--at " + Instant.ofEpochMilli(topic.millis()) + " for the one that "
                        + (topic.isDeleted() ? "was deleted then" : "was not deleted"))
                .collect(Collectors.joining(", or "));
        return Refusal.of(
                        Refusal.Reason.CHANGE_REFUSED,
                        "the archive " + (all().size() > 1 ? "has" : "may have") + " several topics \""
                                + request.source() + "\"; add " + choices
                                + (all().size() > LISTED ? ", or an earlier time for an older one" : "")
                                + "; with such an --at, --dry-run shows its size" + aboutGaps())
                .with("topic", request.source());
    }

    Refusal unknown() {
        List<Deleted> kept = deleted.stream()
                .filter(gone -> lives.stream().anyMatch(folder -> gone.millis() >= folder.fromMillis()))
                .toList();
        long older = Math.max(0, kept.size() - LISTED) + omitted;
        String listed = kept.stream()
                .limit(LISTED)
                .filter(gone -> lives.stream().anyMatch(folder -> has(folder, gone)))
                .map(gone -> gone.topic().name() + " (" + Instant.ofEpochMilli(gone.millis()) + ")")
                .collect(Collectors.joining(", "));
        return Refusal.of(
                        Refusal.Reason.UNKNOWN_TOPIC,
                        "the archive has no topic \"" + request.source() + "\""
                                + (request.atMillis() == 0 ? "" : " at " + Instant.ofEpochMilli(request.atMillis()))
                                + (listed.isEmpty()
                                        ? ", and no deleted one"
                                        : "; it has these deleted topics: " + listed)
                                + (older > 0 ? ", and " + older + " older ones" : "")
                                + aboutGaps())
                .with("topic", request.source());
    }
}

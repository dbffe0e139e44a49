/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.disk;

import io.quorate.logstore.DataDirectory;
import io.quorate.logstore.StorageException;
import io.quorate.logstore.io.Disk;
import io.quorate.logstore.io.DiskFile;
import io.quorate.node.api.DirectoryAdvice;
import io.quorate.node.api.NodeWarnings;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.seam.GuardedLoop;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/** Warns while the node has logs or journals that are set aside, because only an operator deletes them. */
public final class SetAsideWarning {
    public static final long EVERY_MILLIS = 60_000;

    private static final String SUBJECT = "disk.set-aside";
    private static final List<String> DIRECTORIES = List.of("groups", "journal", "bases", "stays");
    private static final Pattern KEPT = Pattern.compile("(group-\\d{1,18}|journal)-\\d+");

    private final GuardedLoop loop;
    private final Executor executor;
    private final Disk disk;
    private final Path directory;
    private final NodeWarnings warnings;
    private final Supplier<Map<Long, String>> erasingTopics;
    private final LongFunction<Optional<GroupName>> partitions;
    private final LongPredicate hasNoTopic;

    private int lastCount;

    /** The groups that the warning could not name, because the node had not replayed its registry yet. */
    private List<Long> unnamed = List.of();

    private record Kept(List<String> names, long bytes) {}

    /**
     * @param erasingTopics the topics with a deadline for erasing values, by the ids of their groups
     * @param partitions returns the partition with a group id; empty if the node knows none
     */
    public SetAsideWarning(
            GuardedLoop loop,
            Executor executor,
            Disk disk,
            Path root,
            NodeWarnings warnings,
            Supplier<Map<Long, String>> erasingTopics,
            LongFunction<Optional<GroupName>> partitions,
            LongPredicate hasNoTopic) {
        this.partitions = partitions;
        this.hasNoTopic = hasNoTopic;
        this.erasingTopics = erasingTopics;
        this.loop = loop;
        this.executor = executor;
        this.disk = disk;
        this.directory = root.resolve(DataDirectory.SET_ASIDE);
        this.warnings = warnings;
    }

    /** Updates the warning ahead of its time if this process has set further logs aside, or has learned their partitions. */
    public void onCount(int count) {
        if (count != lastCount || unnamed.stream().anyMatch(this::isKnown)) {
            lastCount = count;
            unnamed = List.of();
            update();
        }
    }

    /** Measures the files in the background, and then raises or clears the warning. */
    public void update() {
        loop.offload(
                executor,
                this::measure,
                found -> found.ifPresentOrElse(this::raise, () -> warnings.clear(SUBJECT)),
                fault -> warnings.raise(SUBJECT, fault.getMessage() + "; the node tries again in a minute"));
    }

    private void raise(Kept kept) {
        unnamed = kept.names().stream()
                .filter(name -> name.startsWith("group-"))
                .map(SetAsideWarning::groupIdOf)
                .filter(groupId -> !isKnown(groupId))
                .toList();
        warnings.raise(SUBJECT, describe(kept.names(), kept.bytes()));
    }

    private boolean isKnown(long groupId) {
        return partitions.apply(groupId).isPresent() || hasNoTopic.test(groupId);
    }

    private Optional<Kept> measure() {
        try {
            List<String> names = disk.list(directory).stream()
                    .filter(KEPT.asMatchPredicate())
                    .toList();
            long bytes = 0;
            for (String name : names) {
                bytes += bytesIn(directory.resolve(name));
            }
            return bytes == 0 ? Optional.empty() : Optional.of(new Kept(names, bytes));
        } catch (IOException e) {
            throw StorageException.of(directory, "cannot measure the logs that are set aside", e);
        }
    }

    private String describe(List<String> names, long bytes) {
        String dump = names.stream()
                .filter(name -> name.startsWith("group-"))
                .findFirst()
                .map(log -> "; a command such as " + DirectoryAdvice.dumpSetAside(directory.resolve(log))
                        + " prints the records of a log")
                .orElse("");
        return "keeps " + (((bytes - 1) >> 20) + 1) + " MiB in " + directory.toAbsolutePath()
                + ", which it no longer uses" + ofPartitions(names) + withoutTopic(names) + dump
                + "; delete these files once no partition lacks records"
                + unerased(names);
    }

    private String ofPartitions(List<String> names) {
        List<String> logs = names.stream()
                .filter(name -> name.startsWith("group-"))
                .flatMap(name -> partitions.apply(groupIdOf(name)).map(found -> found.label() + " in " + name).stream())
                .toList();
        return logs.isEmpty()
                ? ""
                : ", with a former log of " + DirectoryAdvice.names(logs)
                        + "; such a log may have acknowledged records that its partition lacks, above all after a restore";
    }

    private static long groupIdOf(String name) {
        return Long.parseLong(name.split("-", -1)[1]);
    }

    private String withoutTopic(List<String> names) {
        List<String> logs = names.stream()
                .filter(name -> name.startsWith("group-") && hasNoTopic.test(groupIdOf(name)))
                .toList();
        return logs.isEmpty()
                ? ""
                : "; " + logs.get(0) + (logs.size() == 1 ? " belongs" : " and " + (logs.size() - 1) + " more belong")
                        + " to no topic: unless it was deleted, a restore or a recovery has gone on from an older"
                        + " registry, and has dropped the topic";
    }

    /** The files may have the only copy of live records, so no deadline makes the node delete them. */
    private String unerased(List<String> names) {
        List<String> topics = erasingTopics.get().entrySet().stream()
                .filter(topic -> names.stream()
                        .anyMatch(name ->
                                name.startsWith("journal-") || name.startsWith("group-" + topic.getKey() + "-")))
                .map(Map.Entry::getValue)
                .distinct()
                .toList();
        return topics.isEmpty()
                ? ""
                : "; max.compaction.lag.ms erases no value there, which concerns topic " + topics.get(0)
                        + (topics.size() > 1 ? " and " + (topics.size() - 1) + " more" : "");
    }

    /** The files have the layout of a data directory, so their names tell them from directories. */
    private long bytesIn(Path parent) throws IOException {
        long bytes = 0;
        for (String name : disk.list(parent)) {
            Path path = parent.resolve(name);
            if (DIRECTORIES.contains(name) || parent.endsWith("groups") || parent.endsWith("bases")) {
                bytes += bytesIn(path);
            } else {
                try (DiskFile file = disk.open(path)) {
                    bytes += file.size();
                }
            }
        }
        return bytes;
    }
}

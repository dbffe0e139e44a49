/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.archive;

import io.quorate.cli.output.Json;
import io.quorate.cli.output.Table;
import io.quorate.cli.output.TextBytes;
import io.quorate.internal.v1.RestoreOrder;
import io.quorate.node.archive.restore.ClusterRestore;
import io.quorate.node.archive.restore.Loss;
import io.quorate.node.archive.restore.RestoredTopic;
import io.quorate.node.cluster.metadata.MetadataLimits;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.text.TimeSpan;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/** The plan of a restore, as an operator reads it. */
record RestorePlanText(
        ClusterRestore restore,
        String url,
        Path directory,
        boolean liftsRetention,
        List<OpenChoice> choices,
        long nowMillis) {

    private static final int NAMED_TOPICS = 10;

    List<String> lines() {
        RestoreOrder order = restore.order();
        List<String> lines = new ArrayList<>(List.of(
                "source:  cluster '" + order.getSourceClusterId() + "' in " + url,
                "folder:  " + restore.history().name() + ", "
                        + restore.history().description(),
                "time:    " + time(order.getAtMs()) + "; users and their rights are the newest in the folder "
                        + restore.users().from().name(),
                "result:  " + (restore.isFork() ? "the fork '" : "cluster '") + order.getClusterId() + "' on nodes "
                        + order.getNodeIdsList() + "; " + directory + " is for node " + order.getNodeIds(0),
                "room:    about " + size(copiedBytes()) + " now, and " + size(fetchedBytes())
                        + " more when the nodes fetch the older records of topics that are not tiered"));
        lineOnMore(restore.partitionsWithMore()).ifPresent(lines::add);
        if (restore.unreadBytes() > 0) {
            lines.add("unread:  " + size(restore.unreadBytes())
                    + " of older records are there, but may be damaged; --verify reads them");
        }
        restore.replaced().forEach(fault -> lines.add("mended:  from other objects: " + TextBytes.printable(fault)));
        restore.losses().forEach(loss -> lines.add("lost:    " + TextBytes.printable(loss.sentence())));
        restore.behind().forEach(partition -> lines.add("behind:  " + partition.label()));
        Table table = new Table("TOPIC", ">PARTITIONS", ">REPLICAS", ">RECORDS", ">SIZE");
        topics().forEach(topic -> table.row(
                topic.state().name(),
                topic.state().partitions().size(),
                topic.state().replicationFactor(),
                topic.records(),
                size(topic.copiedBytes() + topic.packBytes())));
        lines.addAll(table.aligned());
        return lines;
    }

    static Optional<String> lineOnMore(long partitions) {
        return partitions == 0
                ? Optional.empty()
                : Optional.of(
                        "more:    " + partitions
                                + " of the partitions were archived further than the last receipt says; --past-receipt takes that too");
    }

    List<String> warnings() {
        List<String> warnings = new ArrayList<>();
        if (!restore.isFork()) {
            warnings.add(
                    "this gives up all records after that time, and aborts the transactions that were open; the source was"
                            + " last archived " + TimeSpan.age(Math.max(0, nowMillis - restore.archivedUntilMillis()))
                            + " ago, and its nodes stop serving when they meet a restored one; to keep it, fork it with --cluster-id");
        }
        listed(restore.losses().stream()
                        .map(Loss::group)
                        .filter(group -> !group.equals(GroupName.METADATA))
                        .map(GroupName::label)
                        .distinct()
                        .toList())
                .ifPresent(names -> warnings.add(
                        "this gives up records of these partitions, and may tear their transactions: " + names));
        if (restore.losses().stream().anyMatch(loss -> loss.group().equals(GroupName.METADATA))) {
            warnings.add(
                    "this gives up the last changes of the metadata: newer topics are missing with their records, and deleted"
                            + " topics, former settings and revoked rights may be back");
        }
        if (restore.isPastReceipt()) {
            warnings.add("no receipt covers the time after "
                    + time(restore.history().folder().orElseThrow().untilMillis())
                    + ", so any partition may lack later records, and later transactions may be torn"
                    + listed(restore.behind().stream().map(GroupName::label).toList())
                            .map(names -> "; these are known to be behind: " + names)
                            .orElse(""));
        }
        warnings.addAll(restore.doubts());
        restore.users()
                .doubts()
                .forEach(doubt -> warnings.add("revoke again what should stay revoked: " + TextBytes.printable(doubt)));
        if (restore.reusesId()) {
            warnings.add("the archive has a cluster " + restore.order().getClusterId()
                    + " already, and a later restore of that id may choose this fork; give the fork a new id");
        }
        restore.passedOver().stream()
                .findFirst()
                .ifPresent(fault -> warnings.add("the archive may have later records, which this restore lacks: "
                        + TextBytes.printable(String.valueOf(fault.getMessage()))
                        + "; `quorate archive verify` names all such objects"));
        if (sum(RestoredTopic::packBytes) > 0) {
            warnings.add(
                    "the nodes read older records in the archive, so they need it as their archive.url; a source that"
                            + " still runs may delete those from " + time(restore.deadlineMillis())
                            + " on, and `quorate cluster status` shows whether they are copied");
        }
        named(topic -> topic.state().replicationFactor() < topic.formerReplicas())
                .ifPresent(names -> warnings.add("these topics get fewer replicas than they had: " + names));
        named(RestoredTopic::isPastRetention)
                .ifPresent(names -> warnings.add(
                        liftsRetention
                                ? "these topics lose their retention.ms, and grow until you set it again: " + names
                                : "retention.ms deletes restored records of these topics at once: " + names));
        named(RestoredTopic::mayLackEnd)
                .ifPresent(names -> warnings.add(
                        "these topics were deleted soon after that time, and may lack their last records: " + names));
        named(RestoredTopic::isUnfinished)
                .ifPresent(names -> warnings.add(
                        "these topics were still being restored at that time, and will serve nothing: " + names));
        long partitions = sum(topic -> topic.state().partitions().size());
        if (partitions > MetadataLimits.MAX_REPLICAS_PER_NODE) {
            warnings.add("the first node holds all " + partitions + " partitions at first, and its default heap is for "
                    + MetadataLimits.MAX_REPLICAS_PER_NODE + "; give it more memory");
        }
        long freeBytes = restore.freeBytes();
        if (freeBytes < copiedBytes() + fetchedBytes()) {
            warnings.add("the disk of " + directory + " has only " + size(freeBytes) + " free");
        }
        choices.forEach(choice -> warnings.add("the restore needs a choice: " + choice.loss() + "; " + choice.cure()));
        return warnings;
    }

    String progress(long bytes) {
        return "copied " + size(bytes) + " of about " + size(copiedBytes());
    }

    String nextSteps() {
        List<Integer> nodes = restore.order().getNodeIdsList();
        return "start node " + nodes.get(0) + " with cluster.id "
                + restore.order().getClusterId()
                + (nodes.size() == 1 ? "" : ", and nodes " + nodes.subList(1, nodes.size()) + " on empty directories");
    }

    static Map<String, Object> json(RestoreOrder order) {
        return Json.object(
                "source", order.getSourceClusterId(),
                "folder", HexFormat.of().toHexDigits(order.getFolder()),
                "at", time(order.getAtMs()),
                "cluster_id", order.getClusterId(),
                "nodes", order.getNodeIdsList());
    }

    private static Map<String, Object> json(Loss loss) {
        Map<String, Object> json = Json.object("partition", loss.group().label(), "from_offset", loss.fromOffset());
        if (loss.toOffset() != Loss.END) {
            json.put("next_offset", loss.toOffset());
        }
        json.put("sentence", loss.sentence());
        return json;
    }

    Map<String, Object> json() {
        Map<String, Object> json = json(restore.order());
        json.put("users_from", restore.users().from().name());
        json.put("copy_by", time(restore.deadlineMillis()));
        json.put("room_bytes", copiedBytes() + fetchedBytes());
        json.put(
                "topics",
                topics().stream()
                        .map(topic -> Json.object(
                                "name", topic.state().name(),
                                "partitions", topic.state().partitions().size(),
                                "replicas", topic.state().replicationFactor(),
                                "records", topic.records(),
                                "bytes", topic.copiedBytes() + topic.packBytes()))
                        .toList());
        json.put("unread_bytes", restore.unreadBytes());
        json.put("partitions_with_more", restore.partitionsWithMore());
        json.put("mended", restore.replaced());
        json.put("lost", restore.losses().stream().map(RestorePlanText::json).toList());
        json.put("behind", restore.behind().stream().map(GroupName::label).toList());
        json.put("warnings", warnings());
        return json;
    }

    private List<RestoredTopic> topics() {
        return restore.topics().stream()
                .filter(topic -> !topic.state().isInternal())
                .toList();
    }

    private Optional<String> named(Predicate<RestoredTopic> condition) {
        return listed(topics().stream()
                .filter(condition)
                .map(topic -> topic.state().name())
                .toList());
    }

    static Optional<String> listed(List<String> names) {
        return names.stream()
                .limit(NAMED_TOPICS)
                .reduce((some, next) -> some + ", " + next)
                .map(some ->
                        some + (names.size() > NAMED_TOPICS ? " and " + (names.size() - NAMED_TOPICS) + " more" : ""));
    }

    private long copiedBytes() {
        return sum(RestoredTopic::copiedBytes);
    }

    private long fetchedBytes() {
        return sum(topic -> topic.state().settings().isTiered() ? 0 : topic.packBytes());
    }

    private long sum(ToLongFunction<RestoredTopic> part) {
        return restore.topics().stream().mapToLong(part).sum();
    }

    static String time(long millis) {
        return Instant.ofEpochMilli(millis).toString();
    }

    private static String size(long bytes) {
        return bytes < 10 << 20 ? (bytes >> 10) + " KiB" : (bytes >> 20) + " MiB";
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.api;

import static io.quorate.node.api.SettingType.flag;
import static io.quorate.node.api.SettingType.list;
import static io.quorate.node.api.SettingType.millis;
import static io.quorate.node.api.SettingType.number;
import static io.quorate.node.api.SettingType.oneOf;
import static io.quorate.node.api.SettingType.orNoLimit;
import static io.quorate.node.api.SettingType.ratio;
import static io.quorate.node.api.SettingType.size;
import static io.quorate.node.api.SettingType.text;

import io.quorate.node.feature.Feature;
import io.quorate.node.text.PlainName;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The table of topic settings. A new setting needs only a row here; {@code tools/write-reference} adds it to the manual.
 * Messages, the registry, the clients and the command line pass settings by name, and a partition gets them all.
 *
 * @param orElse the value of a topic that does not set one
 * @param right what a caller needs on the topic to change the setting, besides {@link Right#ALTER}
 * @param feature what all nodes must know before a topic may have the setting
 */
public record TopicSetting<T>(
        String name, SettingType<T> type, T orElse, Right right, Feature feature, String description) {
    private static final SortedMap<String, TopicSetting<?>> ROWS = new TreeMap<>();
    private static final String WITHOUT_EFFECT = "Stored and returned, without effect.";

    /** Only the leader of the registry knows the upper limit, which is a part of its configuration. */
    public static final TopicSetting<Long> MAX_BATCH_BYTES = row(
            "max.batch.bytes",
            size(Integer.MAX_VALUE),
            0L,
            Right.ALTER,
            Feature.FIRST_TOPIC_SETTINGS,
            "Largest record batch that the topic accepts, up to `limits.max_batch_bytes`, or 4MiB while that key"
                    + " has its default. 0: the cluster's limit.");

    public static final TopicSetting<Long> RETENTION_BYTES = row(
            "retention.bytes",
            orNoLimit(size(Long.MAX_VALUE)),
            0L,
            Right.DELETE,
            Feature.FIRST_TOPIC_SETTINGS,
            "The oldest segments of a partition are deleted as long as this much remains. 0 or -1: no limit.");

    public static final TopicSetting<Long> RETENTION_MS = row(
            "retention.ms",
            orNoLimit(millis()),
            0L,
            Right.DELETE,
            Feature.FIRST_TOPIC_SETTINGS,
            "Older records may be deleted, one segment of the log at a time. 0 or -1: no limit.");

    /** Needs the right to delete, because a change from {@code compact} switches retention on. */
    public static final TopicSetting<String> CLEANUP_POLICY = row(
            "cleanup.policy",
            list("compact|delete", "delete, compact, or both with a comma"),
            "delete",
            Right.DELETE,
            Feature.TOPIC_SETTINGS,
            "With `delete`, retention applies. `compact` alone keeps every record and switches retention off. Records"
                    + " are not compacted.");

    public static final TopicSetting<TimestampType> MESSAGE_TIMESTAMP_TYPE = row(
            "message.timestamp.type",
            oneOf(List.of(TimestampType.values())),
            TimestampType.CREATE_TIME,
            Right.ALTER,
            Feature.TOPIC_SETTINGS,
            "The timestamp that Kafka's clients get with a record: the producer's, or the time of the append.");

    public static final TopicSetting<String> LEADER_ZONE = row(
            "leader.zone",
            text(PlainName.FORM.pattern(), "the name of a zone"),
            "",
            Right.ALTER,
            Feature.ZONES,
            "The zone of the preferred leaders. Existing partitions follow a change at the next `quorate rebalance`.");

    // The other topic settings of Kafka 3 and 4, with the widest limits of these releases. Applications and tools set
    // them unasked, and fail if they are refused.
    static {
        SettingType<String> replicas = list("\\*|[0-9]+:[0-9]+", "* or a list of partition:node");
        withoutEffect("compression.gzip.level", number(-1, 9), -1L);
        withoutEffect("compression.lz4.level", number(1, 17), 9L);
        withoutEffect(
                "compression.type",
                oneOf(List.of("producer", "uncompressed", "gzip", "snappy", "lz4", "zstd")),
                "producer");
        withoutEffect("compression.zstd.level", number(-131_072, 22), 3L);
        withoutEffect("delete.retention.ms", number(0, Long.MAX_VALUE), 86_400_000L);
        withoutEffect("errors.deadletterqueue.group.enable", flag(), false);
        withoutEffect("file.delete.delay.ms", number(0, Long.MAX_VALUE), 60_000L);
        withoutEffect("flush.messages", number(1, Long.MAX_VALUE), 1L);
        withoutEffect("flush.ms", number(0, Long.MAX_VALUE), 0L);
        withoutEffect("follower.replication.throttled.replicas", replicas, "");
        withoutEffect("index.interval.bytes", number(0, Integer.MAX_VALUE), 4_096L);
        withoutEffect("leader.replication.throttled.replicas", replicas, "");
        withoutEffect("local.retention.bytes", number(-2, Long.MAX_VALUE), -2L);
        withoutEffect("local.retention.ms", number(-2, Long.MAX_VALUE), -2L);
        withoutEffect("max.compaction.lag.ms", number(1, Long.MAX_VALUE), Long.MAX_VALUE);
        withoutEffect("max.decompressed.message.bytes", number(-1, Integer.MAX_VALUE), (long) Integer.MAX_VALUE);
        withoutEffect("message.downconversion.enable", flag(), true);
        withoutEffect(
                "message.format.version",
                text("[0-9]+(\\.[0-9]+){1,3}(-IV[0-9]+)?", "a version, such as 3.0-IV1"),
                "3.0-IV1");
        withoutEffect("message.timestamp.after.max.ms", number(0, Long.MAX_VALUE), Long.MAX_VALUE);
        withoutEffect("message.timestamp.before.max.ms", number(0, Long.MAX_VALUE), Long.MAX_VALUE);
        withoutEffect("message.timestamp.difference.max.ms", number(0, Long.MAX_VALUE), Long.MAX_VALUE);
        withoutEffect("min.cleanable.dirty.ratio", ratio(), 0.5);
        withoutEffect("min.compaction.lag.ms", number(0, Long.MAX_VALUE), 0L);
        withoutEffect("min.insync.replicas", number(1, Integer.MAX_VALUE), 1L);
        withoutEffect("preallocate", flag(), false);
        withoutEffect("remote.copy.lag.bytes", number(-1, Long.MAX_VALUE), 0L);
        withoutEffect("remote.copy.lag.ms", number(-1, Long.MAX_VALUE), 0L);
        withoutEffect("remote.log.copy.disable", flag(), false);
        withoutEffect("remote.log.delete.on.disable", flag(), false);
        withoutEffect("remote.storage.enable", flag(), false);
        withoutEffect("segment.bytes", number(14, Integer.MAX_VALUE), 1L << 30);
        withoutEffect("segment.index.bytes", number(4, Integer.MAX_VALUE), 10L << 20);
        withoutEffect("segment.jitter.ms", number(0, Long.MAX_VALUE), 0L);
        withoutEffect("segment.ms", number(1, Long.MAX_VALUE), 604_800_000L);
        withoutEffect("unclean.leader.election.enable", flag(), false);
    }

    public enum Right {
        ALTER,
        /** For a setting that can delete records. */
        DELETE
    }

    public enum TimestampType {
        CREATE_TIME,
        LOG_APPEND_TIME;

        @Override
        public String toString() {
            return this == CREATE_TIME ? "CreateTime" : "LogAppendTime";
        }
    }

    /** False for a setting that is only stored and returned. */
    public boolean hasEffect() {
        return !description.equals(WITHOUT_EFFECT);
    }

    /** Returns the rows by name. */
    public static SortedMap<String, TopicSetting<?>> all() {
        return Collections.unmodifiableSortedMap(ROWS);
    }

    public static Optional<TopicSetting<?>> named(String name) {
        return Optional.ofNullable(ROWS.get(name));
    }

    /** Whether a change of the setting with this name needs the right to delete. */
    public static boolean deletesRecords(String name) {
        return named(name).filter(row -> row.right == Right.DELETE).isPresent();
    }

    /** A name without a row counts as one of the newest, so that it never reaches a node that would drop it. */
    public static Feature featureOf(String name) {
        return named(name).map(TopicSetting::feature).orElse(Feature.TOPIC_SETTINGS);
    }

    private static <T> TopicSetting<T> row(
            String name, SettingType<T> type, T orElse, Right right, Feature feature, String description) {
        TopicSetting<T> row = new TopicSetting<>(name, type, orElse, right, feature, description);
        if (ROWS.put(name, row) != null) {
            throw new IllegalStateException("two topic settings are called " + name);
        }
        return row;
    }

    private static <T> void withoutEffect(String name, SettingType<T> type, T orElse) {
        row(name, type, orElse, Right.ALTER, Feature.TOPIC_SETTINGS, WITHOUT_EFFECT);
    }
}

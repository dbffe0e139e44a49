/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.api;

import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * The table of the settings of a queue. Those that Kafka's share groups have keep their names.
 *
 * @param orElse the value of a queue that does not set one
 */
public record QueueSetting<T>(String name, SettingType<T> type, T orElse, String description) {
    private static final SortedMap<String, QueueSetting<?>> ROWS = new TreeMap<>();
    private static final long HOUR_MILLIS = 3_600_000;
    private static final long DAY_MILLIS = 24 * HOUR_MILLIS;

    public static final String EARLIEST = "earliest";
    public static final String LATEST = "latest";
    private static final String BY_DURATION = "by_duration:";

    public static final QueueSetting<String> START = row(
            "share.auto.offset.reset",
            new SettingType<>(
                    SettingType.Kind.STRING,
                    "earliest, latest, or an age such as by_duration:PT2H",
                    QueueSetting::parseStart,
                    Function.identity()),
            EARLIEST,
            "Where the queue starts in a topic that joins it. A partition that is added later starts at 0.");
    public static final QueueSetting<Long> LOCK_MS = row(
            "share.record.lock.duration.ms",
            SettingType.millisBetween(100, HOUR_MILLIS),
            30_000L,
            "How long a worker has a record, unless it renews the lock.");
    public static final QueueSetting<Long> DELIVERY_LIMIT = row(
            "share.delivery.count.limit",
            SettingType.number(0, 1_000),
            0L,
            "A record is dead after this many failed deliveries. 0: no limit. With a dead-letter topic, or without a back-off, the default is 5.");
    public static final QueueSetting<Long> MAX_LOCKS = row(
            "share.partition.max.record.locks",
            SettingType.number(1, 4_000),
            2_000L,
            "The most records of one partition that workers have at once.");
    public static final QueueSetting<Boolean> RENEWAL = row(
            "share.renew.acknowledge.enable",
            SettingType.flag(),
            true,
            "For Kafka's clients: whether they may renew their locks.");
    public static final QueueSetting<Long> BACKOFF_MS = row(
            "queue.backoff.ms",
            SettingType.millisBetween(0, DAY_MILLIS),
            1_000L,
            "How long a record waits after its first failed delivery. Each further failure doubles the time.");
    public static final QueueSetting<Long> MAX_BACKOFF_MS = row(
            "queue.backoff.max.ms",
            SettingType.millisBetween(0, DAY_MILLIS),
            300_000L,
            "The longest back-off. A higher `queue.backoff.ms` wins.");
    public static final QueueSetting<String> ORDER = row(
            "queue.order",
            SettingType.oneOf(List.of("none", "key")),
            "none",
            "With `key`, a record waits until the earlier ones with its key in its partition are accepted or dead. It can change only while the queue has no topics.");
    public static final QueueSetting<String> DEAD_LETTER_TOPIC = row(
            "errors.deadletterqueue.topic.name",
            SettingType.text("[A-Za-z0-9._-]+", "the name of a topic"),
            "",
            "The topic that gets dead records. It needs `errors.deadletterqueue.group.enable`. Without one, `queue.dead.records` decides.");
    public static final QueueSetting<Boolean> COPY_RECORD = row(
            "errors.deadletterqueue.copy.record.enable",
            SettingType.flag(),
            true,
            "Whether a dead letter has the record's key and value, or only says where the record is. Such a letter can be sent back only while its origin keeps the record.");
    public static final QueueSetting<String> DEAD_RECORDS = row(
            "queue.dead.records",
            SettingType.oneOf(List.of("keep", "drop")),
            "keep",
            "For a queue without a dead-letter topic. With `keep`, its dead records stay unfinished until it gets one. With `drop`, they are only counted. It needs feature level 5.");
    public static final QueueSetting<Boolean> HOLD_RECORDS = row(
            "queue.hold.records",
            SettingType.flag(),
            true,
            "Whether retention and compaction stop at the queue's first unfinished record. `max.compaction.lag.ms` wins either way. It needs feature level 5.");
    public static final QueueSetting<Long> SESSION_MS = row(
            "share.session.timeout.ms",
            SettingType.millisBetween(1_000, HOUR_MILLIS / 2),
            45_000L,
            "For Kafka's clients: a silent member loses its partitions after this time.");
    public static final QueueSetting<Long> HEARTBEAT_MS = row(
            "share.heartbeat.interval.ms",
            SettingType.millisBetween(100, HOUR_MILLIS / 2),
            5_000L,
            "For Kafka's clients: the longest time between two heartbeats.");

    static {
        row(
                "share.isolation.level",
                SettingType.oneOf(List.of("read_committed", "read_uncommitted")),
                "read_committed",
                "Stored and returned. A queue always delivers only committed records.");
        row(
                "share.assignment.interval.ms",
                SettingType.number(0, Integer.MAX_VALUE),
                1_000L,
                TopicSetting.WITHOUT_EFFECT);
        row("share.assignor.offload.enable", SettingType.flag(), true, TopicSetting.WITHOUT_EFFECT);
    }

    /** Returns the rows by name. */
    public static SortedMap<String, QueueSetting<?>> all() {
        return Collections.unmodifiableSortedMap(ROWS);
    }

    /** Returns the age in a value of {@link #START} that is neither {@link #EARLIEST} nor {@link #LATEST}. */
    public static long ageMillisOf(String start) {
        return Duration.parse(start.substring(BY_DURATION.length())).toMillis();
    }

    private static String parseStart(String text) {
        try {
            if (text.equals(EARLIEST)
                    || text.equals(LATEST)
                    || (text.startsWith(BY_DURATION) && ageMillisOf(text) >= 0)) {
                return text;
            }
        } catch (DateTimeParseException | ArithmeticException malformed) {
            throw new IllegalArgumentException("has no duration of ISO 8601", malformed);
        }
        throw new IllegalArgumentException("is not a choice");
    }

    private static <T> QueueSetting<T> row(String name, SettingType<T> type, T orElse, String description) {
        QueueSetting<T> row = new QueueSetting<>(name, type, orElse, description);
        ROWS.put(name, row);
        return row;
    }
}

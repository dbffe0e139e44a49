/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.api;

import io.quorate.node.feature.Feature;
import io.quorate.node.text.ByteSize;
import io.quorate.node.text.TimeSpan;
import java.time.Duration;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * The table of topic settings. A new setting needs a row here and its line in docs/reference/topic-settings.md.
 * Messages, the registry, the clients and the command line pass settings by name, and a partition gets them all.
 *
 * @param orElse the value of a topic that does not set one
 * @param right what a caller needs on the topic to change the setting, besides {@link Right#ALTER}
 * @param feature what all nodes must know before a topic may have the setting
 */
public record TopicSetting<T>(String name, Type<T> type, T orElse, Right right, Feature feature, String description) {
    private static final SortedMap<String, TopicSetting<?>> ROWS = new TreeMap<>();
    private static final Pattern NUMBER = Pattern.compile("[0-9]{1,19}");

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
            size(Long.MAX_VALUE),
            0L,
            Right.DELETE,
            Feature.FIRST_TOPIC_SETTINGS,
            "The oldest segments of a partition are deleted as long as this much remains. 0: no limit.");

    public static final TopicSetting<Long> RETENTION_MS = row(
            "retention.ms",
            millis(),
            0L,
            Right.DELETE,
            Feature.FIRST_TOPIC_SETTINGS,
            "Older records may be deleted, one segment of the log at a time. 0: no limit.");

    public enum Right {
        ALTER,
        /** For a setting that can delete records. */
        DELETE
    }

    /**
     * The values that a setting can have. The registry stores a value as its {@code toString()}.
     *
     * @param limits the allowed values, as the cure in a refusal
     * @param parse reads a user's text; throws an {@link IllegalArgumentException} whose message follows that text
     * @param read reads a stored value, whatever the limits are today
     */
    public record Type<T>(String limits, Function<String, T> parse, Function<String, T> read) {}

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
            String name, Type<T> type, T orElse, Right right, Feature feature, String description) {
        TopicSetting<T> row = new TopicSetting<>(name, type, orElse, right, feature, description);
        if (ROWS.put(name, row) != null) {
            throw new IllegalStateException("two topic settings are called " + name);
        }
        return row;
    }

    private static Type<Long> size(long max) {
        String limits = max == Long.MAX_VALUE ? "a size, 0 or more" : "a size, 0 to " + ByteSize.format(max);
        Function<String, Long> parse = text -> {
            long bytes = ByteSize.parse(text);
            if (bytes > max) {
                throw new IllegalArgumentException("is too large");
            }
            return bytes;
        };
        return new Type<>(limits, parse, Long::valueOf);
    }

    private static Type<Long> millis() {
        Function<String, Long> parse = text -> {
            if (NUMBER.matcher(text).matches() && Long.parseUnsignedLong(text) >= 0) {
                return Long.valueOf(text);
            }
            if (text.matches("[0-9.]+")) {
                throw new IllegalArgumentException("is too large, or not whole");
            }
            Duration duration = TimeSpan.parse(text);
            if (!duration.equals(Duration.ofMillis(duration.toMillis()))) {
                // Rounding down to 0 would switch the limit off.
                throw new IllegalArgumentException("is not a whole number of milliseconds");
            }
            return duration.toMillis();
        };
        return new Type<>("milliseconds or a duration, 0 or more", parse, Long::valueOf);
    }
}

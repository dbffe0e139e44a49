/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.node.cluster.metadata.MetadataLimits;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("A topic setting")
class TopicSettingTest {
    private static TopicSettings.Change parsed(String name, String text) {
        return ((Result.Ok<TopicSettings.Change>) TopicSettings.Change.NONE.with(Map.of(name, text))).value();
    }

    private static String refusal(Result<TopicSettings.Change> result) {
        Refusal refusal = assertInstanceOf(Result.Refused.class, result).refusal();
        assertEquals(Refusal.Reason.INVALID_ARGUMENT, refusal.reason());
        return refusal.message();
    }

    @ParameterizedTest(name = "{0}={1}")
    @CsvSource({
        "retention.ms, 7d, 604800000",
        "retention.ms, -1, -1",
        "retention.ms, 0060000, 60000",
        "retention.ms, 9223372036854775807, 9223372036854775807",
        "retention.bytes, 1.5KiB, 1536",
        "max.batch.bytes, 2147483647, 2147483647",
        "cleanup.policy, 'delete , compact,delete', 'delete,compact'",
        "message.timestamp.type, LogAppendTime, LogAppendTime",
        "min.cleanable.dirty.ratio, .01, 0.01",
        "delete.retention.ms, 1h, 3600000",
        "segment.bytes, 1MiB, 1048576",
        "preallocate, TRUE, true",
        "local.retention.ms, -02, -2"
    })
    @DisplayName("is stored in one form, however it was written")
    void stored(String name, String text, String stored) {
        assertEquals(Map.of(name, stored), parsed(name, text).values());
    }

    @ParameterizedTest(name = "{0}={1}")
    @CsvSource(
            delimiter = '|',
            value = {
                "retention_ms    | 7d                  | did you mean \"retention.ms\"?",
                "RETENTION.MS    | 7d                  | did you mean \"retention.ms\"?",
                "retention.days  | 7                   | use retention.ms=7d",
                "retention.minutes | 30                | use retention.ms=30m",
                "retention.hours | -1                  | did you mean \"retention.ms\"?",
                "colour          | red                 | is unknown: a topic has ",
                "inherited.retention.ms | 1            | is set by the cluster; change retention.ms",
                "retention.ms    | -2                  | it takes milliseconds or a duration, 0 or more",
                "retention.ms    | 0.4ms               | is not a whole number of milliseconds",
                "retention.ms    | 9223372036854775808 | is too large",
                "retention.bytes | lots                | write 65536, 64KiB",
                "cleanup.policy  | compact,            | it takes delete, compact, or both",
                "segment.ms      | 0                   | is out of range; it takes milliseconds or a duration, 1 or more",
                "segment.ms      | 18446744073709551617 | is out of range",
                "segment.bytes   | 2GiB                | is out of range; it takes a size, 14 to 2147483647",
                "delete.retention.ms | -1              | is out of range",
                "compaction      | true                | it takes one of on, off",
                "flush.ms        | 1s                  | is not a whole number",
                "preallocate     | yes                 | it takes true or false",
                "compression.type | brotli             | it takes one of producer, uncompressed",
                "min.cleanable.dirty.ratio | NaN       | it takes 0 to 1",
                "max.batch.bytes | 2GiB                | is too large; it takes a size, 0 to 2147483647"
            })
    @DisplayName("that is unknown or invalid is refused with its name, its value and the cure")
    void refused(String name, String text, String cure) {
        String message = refusal(TopicSettings.Change.NONE.with(Map.of(name, text)));

        assertTrue(message.startsWith("setting \"" + name + "\" = \"" + text + "\" "), message);
        assertTrue(message.contains(cure), message);
    }

    @Test
    @DisplayName("with a huge name or value gets a short refusal")
    void huge() {
        String huge = "999999999999w".repeat(100_000);

        assertTrue(refusal(TopicSettings.Change.NONE.with(Map.of("retention.ms", huge)))
                        .length()
                < 300);
        assertTrue(refusal(TopicSettings.Change.NONE.with(Map.of(huge, "1"))).length() < 2_000);
    }

    @Test
    @DisplayName(
            "is so short that all settings of the most topics fill at most half of the largest snapshot, apart from long lists")
    void bounded() {
        int framingBytes = 8;
        long bytes = TopicSetting.all().values().stream()
                // A topic has a limit or the inherited one, whose name is longer.
                .filter(row -> row.inherited().isEmpty())
                // It counts as a long list at any length.
                .filter(row -> !row.equals(TopicSetting.RETENTION_QUEUES))
                .mapToLong(row -> framingBytes
                        + row.name().length()
                        + switch (row.type().kind()) {
                            // The limits of a choice spell out each of its values.
                            case STRING, LIST ->
                                row.type().limits().startsWith("one of ")
                                        ? row.type().limits().length()
                                        : SettingType.MAX_CHARS;
                            case BOOLEAN -> "false".length();
                            case INT, LONG, DOUBLE ->
                                String.valueOf(-Double.MIN_NORMAL).length();
                        })
                .sum();

        assertTrue(bytes * MetadataLimits.MAX_TOPICS <= (64 << 20) / 2, bytes + " bytes a topic");
        assertTrue(refusal(TopicSettings.Change.NONE.with(
                        Map.of("leader.replication.throttled.replicas", "0:1,".repeat(8_192) + "0:1")))
                .contains("more than 32767 characters"));
        assertTrue(refusal(TopicSettings.Change.NONE.with(Map.of("leader.zone", "z".repeat(129))))
                .contains("more than 128 characters"));
    }

    @Test
    @DisplayName("is refused if both its field and its name give a value")
    void twice() {
        TopicSettings.Change byField = TopicSettings.Change.NONE.with(TopicSetting.RETENTION_MS, 5L);

        assertTrue(refusal(byField.with(Map.of("retention.ms", "6"))).contains("give only one"));
    }

    @Test
    @DisplayName("gets its default back from an empty value, and the other settings stay")
    void reset() {
        TopicSettings bySize = TopicSettings.DEFAULT.with(TopicSetting.RETENTION_BYTES, 9L);

        assertEquals(bySize, parsed("retention.ms", "").applyTo(bySize.with(TopicSetting.RETENTION_MS, 5L)));
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.node.feature.Feature;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("A topic setting")
class TopicSettingTest {
    private static final Path PAGE = Path.of("..", "docs", "reference", "topic-settings.md");

    /** The feature level of each setting that was released. A release adds its settings here. */
    private static final Map<String, Integer> RELEASED =
            Map.of("max.batch.bytes", 0, "retention.bytes", 0, "retention.ms", 0);

    private static TopicSettings.Change parsed(String name, String text) {
        return ((Result.Ok<TopicSettings.Change>) TopicSettings.Change.NONE.with(Map.of(name, text))).value();
    }

    private static String refusal(Result<TopicSettings.Change> result) {
        Refusal refusal = assertInstanceOf(Result.Refused.class, result).refusal();
        assertEquals(Refusal.Reason.INVALID_ARGUMENT, refusal.reason());
        return refusal.message();
    }

    @Test
    @DisplayName("is in docs/reference/topic-settings.md exactly as in the code")
    void page() throws IOException {
        assertEquals(
                TopicSetting.all().values().stream()
                        .map(row -> "| `%s` | %s | %s | `%s` | %d | %s |"
                                .formatted(
                                        row.name(),
                                        row.type().limits(),
                                        row.orElse(),
                                        row.right().name().toLowerCase(Locale.ROOT),
                                        row.feature().level(),
                                        row.description()))
                        .collect(Collectors.joining("\n")),
                Files.readAllLines(PAGE).stream()
                        .filter(line -> line.startsWith("| `"))
                        .collect(Collectors.joining("\n")),
                "replace the table's rows by the expected ones");
    }

    @Test
    @DisplayName("keeps its feature level once it is released, and needs the highest level until then")
    void level() {
        assertTrue(TopicSetting.all().keySet().containsAll(RELEASED.keySet()));
        TopicSetting.all()
                .forEach((name, row) -> assertEquals(
                        RELEASED.getOrDefault(name, Feature.HIGHEST_LEVEL),
                        row.feature().level(),
                        name));
    }

    @ParameterizedTest(name = "{0}={1}")
    @CsvSource({
        "retention.ms, 7d, 604800000",
        "retention.ms, 0060000, 60000",
        "retention.ms, 9223372036854775807, 9223372036854775807",
        "retention.bytes, 1.5KiB, 1536",
        "max.batch.bytes, 2147483647, 2147483647"
    })
    @DisplayName("is stored as a plain number, however it was written")
    void stored(String name, String text, String stored) {
        assertEquals(Map.of(name, stored), parsed(name, text).values());
    }

    @ParameterizedTest(name = "{0}={1}")
    @CsvSource(
            delimiter = '|',
            value = {
                "retention_ms    | 7d                  | did you mean \"retention.ms\"?",
                "RETENTION.MS    | 7d                  | did you mean \"retention.ms\"?",
                "colour          | red                 | is unknown: a topic has ",
                "retention.ms    | -1                  | it takes milliseconds or a duration, 0 or more",
                "retention.ms    | 0.4ms               | is not a whole number of milliseconds",
                "retention.ms    | 9223372036854775808 | is too large",
                "retention.bytes | lots                | write 65536, 64KiB",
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

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.api;

import io.quorate.node.text.ByteSize;
import io.quorate.node.text.TimeSpan;
import java.math.BigInteger;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The values that a setting can have. The registry stores a value as its {@code toString()}.
 *
 * @param limits the allowed values, as the cure in a refusal
 * @param parse reads a user's text; throws an {@link IllegalArgumentException} whose message follows that text
 * @param read reads a stored value, whatever the limits are today
 */
public record SettingType<T>(Kind kind, String limits, Function<String, ?> parse, Function<String, T> read) {
    /** Bounds the work of parsing, the size of the registry and the length of a refusal. */
    public static final int MAX_CHARS = 128;

    /** Kafka's limit. Its tools list each replica that they throttle. */
    private static final int MAX_LIST_CHARS = Short.MAX_VALUE;

    private static final Pattern NUMBER = Pattern.compile("[0-9]{1,19}");

    /** Tells a console which kind of input to offer. */
    public enum Kind {
        BOOLEAN,
        STRING,
        INT,
        LONG,
        DOUBLE,
        LIST
    }

    /**
     * Returns the stored form of a user's text. An empty text, which restores the default, stays empty.
     *
     * @throws IllegalArgumentException with a message that follows the text and names the cure
     */
    public String toStored(String text) {
        try {
            int most = kind == Kind.LIST ? MAX_LIST_CHARS : MAX_CHARS;
            if (text.length() > most) {
                throw new IllegalArgumentException("has more than " + most + " characters");
            }
            return text.isEmpty() ? "" : String.valueOf(parse.apply(text));
        } catch (IllegalArgumentException invalid) {
            throw new IllegalArgumentException(invalid.getMessage() + "; it takes " + limits, invalid);
        }
    }

    /** @param problem follows the name and the text */
    public static Refusal refusal(String name, String text, String problem) {
        return Refusal.of(
                        Refusal.Reason.INVALID_ARGUMENT,
                        "setting \"" + shortened(name) + "\" = \"" + shortened(text) + "\" " + problem)
                .with("field", "settings");
    }

    public static String shortened(String text) {
        return text.codePointCount(0, text.length()) <= MAX_CHARS
                ? text
                : text.substring(0, text.offsetByCodePoints(0, MAX_CHARS)) + "…";
    }

    static SettingType<Long> size(long max) {
        String limits = max == Long.MAX_VALUE ? "a size, 0 or more" : "a size, 0 to " + ByteSize.format(max);
        Function<String, Long> parse = text -> {
            long bytes = ByteSize.parse(text);
            if (bytes > max) {
                throw new IllegalArgumentException("is too large");
            }
            return bytes;
        };
        return new SettingType<>(kindUpTo(max), limits, parse, Long::valueOf);
    }

    static SettingType<Long> millis() {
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
        return new SettingType<>(Kind.LONG, "milliseconds or a duration, 0 or more", parse, Long::valueOf);
    }

    /** Also takes {@link TopicSettings#NO_LIMIT}, which reads as 0. */
    static SettingType<Long> orNoLimit(SettingType<Long> limit) {
        return new SettingType<>(
                limit.kind,
                limit.limits + ", or -1",
                text -> text.equals(TopicSettings.NO_LIMIT) ? Long.valueOf(text) : limit.parse.apply(text),
                stored -> Math.max(0, limit.read.apply(stored)));
    }

    /** Also takes a number after {@link TopicSettings#OF_KAFKA}, and reads it as the nearest limit of Quorate. */
    static SettingType<Long> orKafkas(SettingType<Long> limit, SettingType<Long> number) {
        return new SettingType<>(
                limit.kind,
                limit.limits,
                text -> TopicSettings.kafkasNumber(text)
                        .<Object>map(its -> TopicSettings.OF_KAFKA + number.parse.apply(its))
                        .orElseGet(() -> limit.parse.apply(text)),
                stored -> limit.read.apply(TopicSettings.withoutKafkasNotation(stored)));
    }

    /** A whole number without a unit. */
    public static SettingType<Long> number(long min, long max) {
        Function<String, Long> parse = text -> {
            if (!text.matches("[-+]?[0-9]+")) {
                throw new IllegalArgumentException("is not a whole number");
            }
            BigInteger number = new BigInteger(text);
            if (number.bitLength() >= Long.SIZE || number.longValue() < min || number.longValue() > max) {
                throw new IllegalArgumentException("is out of range");
            }
            return number.longValue();
        };
        String limits = "a number, " + min + (max == Long.MAX_VALUE ? " or more" : " to " + max);
        return new SettingType<>(kindUpTo(max), limits, parse, Long::valueOf);
    }

    /** Milliseconds or a duration. */
    static SettingType<Long> millisFrom(long min) {
        return withUnit(number(min, Long.MAX_VALUE), millis(), "milliseconds or a duration, " + min + " or more");
    }

    static SettingType<Long> millisBetween(long min, long max) {
        return withUnit(number(min, max), millis(), "milliseconds or a duration, " + min + " to " + max);
    }

    static SettingType<Long> sizeFrom(long min) {
        return withUnit(number(min, Long.MAX_VALUE), size(Long.MAX_VALUE), "a size, " + min + " or more");
    }

    /** A size that fits into an int. */
    static SettingType<Long> bytesFrom(long min) {
        return withUnit(
                number(min, Integer.MAX_VALUE), size(Long.MAX_VALUE), "a size, " + min + " to " + Integer.MAX_VALUE);
    }

    private static SettingType<Long> withUnit(SettingType<Long> number, SettingType<Long> unit, String limits) {
        Function<String, ?> parse =
                text -> number.parse.apply(text.matches("[-+]?[0-9]+") ? text : String.valueOf(unit.parse.apply(text)));
        return new SettingType<>(number.kind, limits, parse, number.read);
    }

    private static Kind kindUpTo(long max) {
        return max <= Integer.MAX_VALUE ? Kind.INT : Kind.LONG;
    }

    static SettingType<Double> ratio() {
        Function<String, Double> parse = text -> {
            if (!text.matches("([0-9]+\\.?[0-9]*|\\.[0-9]+)([eE][-+]?[0-9]+)?") || Double.parseDouble(text) > 1) {
                throw new IllegalArgumentException("is not a ratio");
            }
            return Double.valueOf(text);
        };
        return new SettingType<>(Kind.DOUBLE, "0 to 1, such as 0.5", parse, Double::valueOf);
    }

    static SettingType<Boolean> flag() {
        Function<String, Boolean> parse = text -> {
            if (!text.matches("(?i)true|false")) {
                throw new IllegalArgumentException("is not a truth value");
            }
            return Boolean.valueOf(text);
        };
        return new SettingType<>(Kind.BOOLEAN, "true or false", parse, Boolean::valueOf);
    }

    static <T> SettingType<T> oneOf(List<T> choices) {
        Function<String, T> parse = text -> choices.stream()
                .filter(choice -> String.valueOf(choice).equals(text))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("is not a choice"));
        String limits = choices.stream().map(String::valueOf).collect(Collectors.joining(", ", "one of ", ""));
        return new SettingType<>(Kind.STRING, limits, parse, parse);
    }

    static SettingType<String> text(String regex, String limits) {
        Function<String, String> parse = text -> {
            if (!text.matches(regex)) {
                throw new IllegalArgumentException("is malformed");
            }
            return text;
        };
        return new SettingType<>(Kind.STRING, limits, parse, Function.identity());
    }

    /** Items between commas. They keep their order, and lose spaces and repetitions. Also takes {@link TopicSettings#NO_ITEMS}. */
    static SettingType<String> list(String itemRegex, String limits) {
        SettingType<String> item = text(itemRegex, limits);
        Function<String, String> parse = text -> text.equals(TopicSettings.NO_ITEMS)
                ? text
                : Arrays.stream(text.split(",", -1))
                        .map(String::strip)
                        .map(each -> String.valueOf(item.parse.apply(each)))
                        .distinct()
                        .collect(Collectors.joining(","));
        return new SettingType<>(Kind.LIST, limits, parse, Function.identity());
    }
}

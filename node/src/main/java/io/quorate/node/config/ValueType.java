/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.config;

import io.quorate.node.replication.group.MemberId;
import io.quorate.node.text.ByteSize;
import io.quorate.node.text.PlainName;
import io.quorate.node.text.TimeSpan;
import io.quorate.raft.log.NodeId;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Parses and formats one kind of value, and knows its range. Parsing has no side effects. Any invalid text causes an
 * {@link IllegalArgumentException} whose message completes the sentence "key = text: …".
 */
interface ValueType<T> {
    T parse(String text);

    /** Formats a value so that {@code parse(format(value))} equals {@code value}. */
    String format(T value);

    /** The accepted values, for the documentation. */
    String range();

    /** Whether the value may be a YAML list. Its elements are then joined by commas. */
    default boolean acceptsList() {
        return false;
    }

    static <T> ValueType<T> of(String range, Function<String, T> parser, Function<T, String> formatter) {
        return new ValueType<>() {
            @Override
            public T parse(String text) {
                return parser.apply(text);
            }

            @Override
            public String format(T value) {
                return formatter.apply(value);
            }

            @Override
            public String range() {
                return range;
            }
        };
    }

    /** A duration with its unit, from one minute on. */
    static ValueType<Duration> duration(Duration max) {
        String range = "1m to " + TimeSpan.format(max);
        return of(
                range,
                text -> {
                    Duration value = TimeSpan.parse(text);
                    requireWithin(value.toMillis(), 60_000, max.toMillis(), range);
                    return value;
                },
                TimeSpan::format);
    }

    static ValueType<Integer> integer(int min, int max) {
        return new ValueType<>() {
            @Override
            public Integer parse(String text) {
                long value;
                try {
                    value = Long.parseLong(text);
                } catch (NumberFormatException e) {
                    throw new IllegalArgumentException("expected a whole number, " + range(), e);
                }
                requireWithin(value, min, max, range());
                return (int) value;
            }

            @Override
            public String format(Integer value) {
                return Integer.toString(value);
            }

            @Override
            public String range() {
                return max == Integer.MAX_VALUE ? min + " or more" : min + " to " + max;
            }
        };
    }

    /** Milliseconds, as a plain number or as a duration with its unit. */
    static ValueType<Integer> millis(int min, int max) {
        return new ValueType<>() {
            @Override
            public Integer parse(String text) {
                long value;
                try {
                    value = text.matches("[0-9]{1,18}")
                            ? Long.parseLong(text)
                            : TimeSpan.parse(text).toMillis();
                } catch (IllegalArgumentException e) {
                    throw new IllegalArgumentException(
                            "expected milliseconds, or a duration such as 250ms, 5s or 1h30m, " + range(), e);
                }
                requireWithin(value, min, max, range());
                return (int) value;
            }

            @Override
            public String format(Integer value) {
                return Integer.toString(value);
            }

            @Override
            public String range() {
                return max == Integer.MAX_VALUE ? min + " or more" : min + " to " + max;
            }
        };
    }

    static ValueType<Long> bytes(long min, long max) {
        return new ValueType<>() {
            @Override
            public Long parse(String text) {
                long value;
                try {
                    value = ByteSize.parse(text);
                } catch (IllegalArgumentException e) {
                    throw new IllegalArgumentException(
                            "expected a number of bytes such as 65536, 64KiB, 4MiB or 1GiB, " + range(), e);
                }
                requireWithin(value, min, max, range());
                return value;
            }

            @Override
            public String format(Long value) {
                return ByteSize.format(value);
            }

            @Override
            public String range() {
                return format(min) + " to " + format(max);
            }
        };
    }

    static ValueType<Boolean> bool() {
        return new ValueType<>() {
            @Override
            public Boolean parse(String text) {
                return switch (text.toLowerCase(Locale.ROOT)) {
                    case "true", "yes", "on" -> true;
                    case "false", "no", "off" -> false;
                    default -> throw new IllegalArgumentException("expected true or false");
                };
            }

            @Override
            public String format(Boolean value) {
                return Boolean.toString(value);
            }

            @Override
            public String range() {
                return "true or false";
            }
        };
    }

    static ValueType<String> name() {
        return new ValueType<>() {
            @Override
            public String parse(String text) {
                if (!PlainName.FORM.matcher(text).matches()) {
                    throw new IllegalArgumentException("expected " + range());
                }
                return text;
            }

            @Override
            public String format(String value) {
                return value;
            }

            @Override
            public String range() {
                return PlainName.LIMITS;
            }
        };
    }

    static ValueType<HostPort> hostPort() {
        return new ValueType<>() {
            @Override
            public HostPort parse(String text) {
                return HostPort.parse(text);
            }

            @Override
            public String format(HostPort value) {
                return value.toString();
            }

            @Override
            public String range() {
                return "host:port";
            }
        };
    }

    static ValueType<Path> directory() {
        return path("a directory");
    }

    static ValueType<Path> file() {
        return path("a file");
    }

    /** One of the constants, by its {@code toString} in any case. */
    static <T extends Enum<T>> ValueType<T> oneOf(List<T> choices) {
        return new ValueType<>() {
            @Override
            public T parse(String text) {
                return choices.stream()
                        .filter(choice -> format(choice).equalsIgnoreCase(text))
                        .findFirst()
                        .orElseThrow(() -> new IllegalArgumentException("expected one of " + range()));
            }

            @Override
            public String format(T value) {
                return value.toString();
            }

            @Override
            public String range() {
                return choices.stream().map(this::format).collect(Collectors.joining(", "));
            }
        };
    }

    private static ValueType<Path> path(String kind) {
        return new ValueType<>() {
            @Override
            public Path parse(String text) {
                if (text.isBlank()) {
                    throw new IllegalArgumentException("expected " + kind);
                }
                try {
                    return Path.of(text);
                } catch (InvalidPathException e) {
                    throw new IllegalArgumentException("expected " + kind + ": " + e.getReason(), e);
                }
            }

            @Override
            public String format(Path value) {
                return value.toString();
            }

            @Override
            public String range() {
                return "a path";
            }
        };
    }

    /** {@code 1@host:port,2@host:port,…}; sorted by node, so that its order in the text does not matter. */
    static ValueType<SortedMap<NodeId, HostPort>> nodes(int maxNodes) {
        return new ValueType<>() {
            private static final Pattern FORM = Pattern.compile("([1-9]\\d{0,8})@(.+)");

            @Override
            public SortedMap<NodeId, HostPort> parse(String text) {
                SortedMap<NodeId, HostPort> nodes = new TreeMap<>();
                TreeSet<String> addresses = new TreeSet<>();
                for (String part : text.split(",", -1)) {
                    Matcher matcher = FORM.matcher(part.trim());
                    if (!matcher.matches()) {
                        throw new IllegalArgumentException(
                                "expected 1@host:port,2@host:port,… but one part is \"" + part.trim() + '"');
                    }
                    NodeId id = new NodeId(Integer.parseInt(matcher.group(1)));
                    if (id.value() > MemberId.MAX_NODE) {
                        throw new IllegalArgumentException(
                                "a node's id is 1 to " + MemberId.MAX_NODE + ", not " + id.value());
                    }
                    HostPort address = addressOf(id, matcher.group(2));
                    if (nodes.put(id, address) != null) {
                        throw new IllegalArgumentException("node " + id.value() + " is listed twice");
                    }
                    if (!addresses.add(address.toString())) {
                        throw new IllegalArgumentException("two nodes have the address " + address);
                    }
                    if (nodes.size() > maxNodes) {
                        throw new IllegalArgumentException("more than " + maxNodes + " nodes");
                    }
                }
                return Collections.unmodifiableSortedMap(nodes);
            }

            private HostPort addressOf(NodeId id, String text) {
                HostPort address;
                try {
                    address = HostPort.parse(text);
                } catch (IllegalArgumentException e) {
                    throw new IllegalArgumentException("address of node " + id.value() + ": " + e.getMessage(), e);
                }
                if (address.isWildcard()) {
                    throw new IllegalArgumentException("address of node " + id.value() + ": " + address.host()
                            + " is not an address that its peers can connect to");
                }
                return address;
            }

            @Override
            public String format(SortedMap<NodeId, HostPort> value) {
                StringBuilder text = new StringBuilder();
                value.forEach((id, address) -> text.append(text.isEmpty() ? "" : ",")
                        .append(id.value())
                        .append('@')
                        .append(address));
                return text.toString();
            }

            @Override
            public String range() {
                return "1@host:port,2@host:port,… or a YAML list of these; at most " + maxNodes;
            }

            @Override
            public boolean acceptsList() {
                return true;
            }
        };
    }

    private static void requireWithin(long value, long min, long max, String range) {
        if (value < min || value > max) {
            throw new IllegalArgumentException("must be " + range);
        }
    }
}

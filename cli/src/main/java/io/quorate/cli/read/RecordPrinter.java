/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.read;

import io.quorate.cli.data.KeySeparator;
import io.quorate.cli.data.LineEnd;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.Terminal;
import io.quorate.cli.output.TextBytes;
import io.quorate.client.LogRecord;
import io.quorate.client.ReceivedRecord;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Writes records to standard output: raw, which is the value and a newline, or with all their parts on one line. If the
 * line of a raw record had no newline, one is written only before a further record. Thread-safe.
 */
final class RecordPrinter {
    /** The output format of a record. */
    enum Format {
        RAW,
        WIDE,
        JSON
    }

    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern(
                    "uuuu-MM-dd'T'HH:mm:ss.SSSXXX", Locale.ROOT)
            .withZone(ZoneId.systemDefault());

    private final Terminal terminal;
    private final String topic;
    private final Format format;
    private final @Nullable KeySeparator keySeparator;
    private boolean owesNewline;

    /** @param keySeparator printed between key and value of a raw record; null: keys are not printed */
    RecordPrinter(Terminal terminal, String topic, Format format, @Nullable KeySeparator keySeparator) {
        this.terminal = terminal;
        this.topic = topic;
        this.format = format;
        this.keySeparator = keySeparator;
    }

    synchronized void print(ReceivedRecord record) {
        if (format == Format.JSON) {
            terminal.println(Json.write(json(record)));
            return;
        }
        if (format == Format.WIDE) {
            terminal.println(wide(record));
            return;
        }
        if (owesNewline) {
            terminal.write('\n');
        }
        byte[] line = keySeparator == null ? record.value() : keySeparator.join(record.key(), record.value());
        terminal.write(line, 0, line.length);
        owesNewline = LineEnd.isNone(record.headers());
        if (!owesNewline) {
            terminal.write('\n');
        }
    }

    /** Five columns. No column has a tab or a line end of its own. */
    private String wide(ReceivedRecord record) {
        String headers = record.headers().stream()
                .map(header -> TextBytes.escaped(header.name()) + "=" + TextBytes.quoted(header.value()))
                .collect(Collectors.joining(" "));
        return String.join(
                "\t",
                topic + "/" + record.partition() + "@" + record.offset(),
                TIME.format(Instant.ofEpochMilli(record.appendTimeMillis())),
                record.key().map(TextBytes::quoted).orElse("-"),
                headers.isEmpty() ? "-" : headers,
                record.hasValue() ? TextBytes.unquoted(record.value()) : "(no value)");
    }

    private Map<String, Object> json(ReceivedRecord record) {
        Map<String, Object> object = Json.object(
                "topic", topic,
                "partition", record.partition(),
                "offset", record.offset(),
                "generation", record.generation(),
                "timestampMs", record.timestampMillis(),
                "appendTimeMs", record.appendTimeMillis());
        record.key().ifPresent(key -> TextBytes.put(object, "key", key));
        TextBytes.put(object, "value", record.hasValue() ? record.value() : null);
        if (!record.headers().isEmpty()) {
            List<Object> headers = new ArrayList<>();
            for (LogRecord.Header header : record.headers()) {
                Map<String, Object> one = Json.object("name", header.name());
                TextBytes.put(one, "value", header.value());
                headers.add(one);
            }
            object.put("headers", headers);
        }
        return object;
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.deadletter;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ClientVerb;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.Table;
import io.quorate.cli.output.TableOutput;
import io.quorate.cli.output.TextBytes;
import io.quorate.client.LogRecord;
import io.quorate.client.QuorateClient;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.ReceivedRecord;
import io.quorate.client.consumer.DeadLetter;
import io.quorate.client.consumer.GroupPosition;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "list",
        aliases = "ls",
        header = "Show the dead letters of a topic that were not sent back.",
        description = "With -o json, each letter is one line, and has its value and headers.")
final class DeadLettersListVerb extends ClientVerb {
    /** A table is kept in memory until it is printed. */
    private static final int TABLE_ROWS = 1_000;

    private static final int KEY_BYTES = 48;

    @SuppressWarnings("NullAway.Init") // picocli requires a value
    @Parameters(index = "0", paramLabel = "TOPIC", description = "The dead-letter topic.")
    private String topic;

    @Option(names = "--all", description = "Also show the letters that were sent back.")
    private boolean all;

    @Option(
            names = {"-n", "--limit"},
            paramLabel = "COUNT",
            description = "Show at most this many.")
    private long limit = Long.MAX_VALUE;

    @Mixin
    private final TableOutput output = new TableOutput();

    private Table table = newTable();
    private long shown;
    private long others;

    DeadLettersListVerb(CliContext context) {
        super(context);
    }

    private static Table newTable() {
        return new Table("LETTER", "ORIGIN", "GROUP", "KEY", "REASON", ">ATTEMPTS", "CAUSE");
    }

    @Override
    public Integer call() {
        if (limit < 1) {
            throw CliException.usage("--limit is " + limit + "; it must be at least 1", "for example --limit 10");
        }
        try (QuorateClient client = connect()) {
            for (GroupPosition at : Backlog.of(client.groups(), topic).positions()) {
                show(client, at);
            }
        }
        if (shown == 0 || shown % TABLE_ROWS != 0) {
            printTable();
        }
        if (others > 0) {
            terminal().error(Backlog.leftOut(topic, others, shown > 0));
        }
        return ExitCode.OK;
    }

    private void show(QuorateClient client, GroupPosition at) {
        ReaderConfig range =
                ReaderConfig.fromStart().withPosition(all ? Position.earliest() : Position.offset(Backlog.startOf(at)));
        try (Reader reader = client.reader(topic, at.partition().partition(), range)) {
            while (shown < limit && !reader.isFinished()) {
                reader.poll(timeout()).forEach(this::show);
            }
        }
    }

    private void show(ReceivedRecord record) {
        if (shown == limit) {
            return;
        }
        Optional<DeadLetter> found = DeadLetter.from(record);
        if (found.isEmpty()) {
            others++;
            return;
        }
        DeadLetter letter = found.get();
        shown++;
        if (output.isJson()) {
            terminal().println(Json.write(json(record, letter)));
            return;
        }
        table.row(
                topic + "/" + record.partition() + "@" + record.offset(),
                letter.origin() + "@" + letter.offset(),
                letter.group().orElse("-"),
                record.key().map(DeadLettersListVerb::shortened).orElse("-"),
                reason(letter),
                letter.attempts(),
                letter.cause());
        if (shown % TABLE_ROWS == 0) {
            printTable();
        }
    }

    private void printTable() {
        if (!output.isJson()) {
            output.format(terminal()).print(terminal(), table);
            table = newTable();
        }
    }

    private static String shortened(byte[] key) {
        return key.length <= KEY_BYTES
                ? TextBytes.quoted(key)
                : TextBytes.quoted(Arrays.copyOf(key, KEY_BYTES)) + "...";
    }

    private static String reason(DeadLetter letter) {
        return letter.reason().name().toLowerCase(Locale.ROOT);
    }

    private Map<String, Object> json(ReceivedRecord record, DeadLetter letter) {
        Map<String, Object> origin = Json.object(
                "topic", letter.origin().topic(),
                "partition", letter.origin().partition(),
                "offset", letter.offset());
        Map<String, Object> object = Json.object(
                "topic", topic,
                "partition", record.partition(),
                "offset", record.offset(),
                "origin", origin,
                "group", letter.group().orElse(null),
                "reason", reason(letter),
                "attempts", letter.attempts(),
                "cause", letter.cause(),
                "timestampMs", record.timestampMillis());
        record.key().ifPresent(key -> TextBytes.put(object, "key", key));
        TextBytes.put(object, "value", record.hasValue() ? record.value() : null);
        object.put(
                "headers",
                letter.original().headers().stream()
                        .map(DeadLettersListVerb::json)
                        .toList());
        return object;
    }

    private static Map<String, Object> json(LogRecord.Header header) {
        Map<String, Object> object = Json.object("name", header.name());
        TextBytes.put(object, "value", header.hasValue() ? header.value() : null);
        return object;
    }
}

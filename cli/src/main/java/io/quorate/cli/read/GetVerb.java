/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.read;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ClientVerb;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.data.PartitionOption;
import io.quorate.cli.data.PartitionTarget;
import io.quorate.cli.data.SessionFile;
import io.quorate.cli.data.TypedBytes;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.TextBytes;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReaderConfig;
import io.quorate.client.Values;
import io.quorate.client.consumer.TopicPartition;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "get",
        header = "Print the latest value of a key in a compacted topic.",
        description = {
            "It exits with 4 if the key has no value. Without a partition, it asks the one that append chooses for the key.",
            "For compare-and-set, give the nextOffset of -o json to append --expect-offset, in the same partition."
        })
public final class GetVerb extends ClientVerb {
    enum KeyFormat {
        TEXT,
        HEX,
        BASE64
    }

    @SuppressWarnings("NullAway.Init") // picocli requires a value
    @Parameters(index = "0", paramLabel = "TOPIC[/PARTITION]")
    private String target;

    @SuppressWarnings("NullAway.Init") // picocli requires a value
    @Parameters(index = "1", paramLabel = "KEY")
    private String key;

    @Mixin
    private final PartitionOption partition = new PartitionOption();

    @Option(
            names = "--key-format",
            paramLabel = "FORMAT",
            description = "How KEY is written: text, hex or base64. Default: text.")
    private KeyFormat keyFormat = KeyFormat.TEXT;

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            description =
                    "raw: the value and a newline; wide: place, time, key, headers and value; json: one object, also"
                            + " if there is no value. Default: raw.")
    private RecordPrinter.Format format = RecordPrinter.Format.RAW;

    @Mixin
    private final ReplicaOptions replicas = new ReplicaOptions();

    @Mixin
    private final SessionFile session = new SessionFile();

    public GetVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        PartitionTarget where = partition.applyTo(PartitionTarget.parseWithoutOffset(target));
        byte[] bytes = keyBytes();
        ReplicaChoice choice = replicas.choice(session.isGiven(), false);
        try (QuorateClient client = connect()) {
            choice.node().ifPresent(node -> AbstractReadVerb.checkReplica(client, where, node));
            session.keep(client.session(), () -> {
                Values values = client.values(where.topic(), choice.applyTo(ReaderConfig.fromStart()));
                Values.Latest latest = where.partition().isPresent()
                        ? values.get(where.partition().getAsInt(), bytes)
                        : values.get(bytes);
                print(where.topic(), bytes, latest);
                if (latest.record().isEmpty()) {
                    throw noValue(where, bytes, latest);
                }
            });
        }
        return ExitCode.OK;
    }

    private byte[] keyBytes() {
        try {
            return switch (keyFormat) {
                case TEXT -> key.getBytes(UTF_8);
                case HEX -> HexFormat.of().parseHex(key.replaceAll("^hex:| ", ""));
                case BASE64 -> Base64.getDecoder().decode(key.replaceAll("^base64:", ""));
            };
        } catch (IllegalArgumentException malformed) {
            throw CliException.usage(
                    "the key " + Json.write(key) + " is not " + keyFormat.name().toLowerCase(Locale.ROOT),
                    "the bytes 0 and 255 are 00ff in hex, and AP8= in base64");
        }
    }

    private void print(String topic, byte[] bytes, Values.Latest latest) {
        RecordPrinter printer = new RecordPrinter(terminal(), topic, format, null, null, TimeKind.APPEND_TIME);
        if (format == RecordPrinter.Format.JSON) {
            Map<String, Object> object = latest.record().map(printer::json).orElseGet(() -> {
                Map<String, Object> none = Json.object("topic", topic, "partition", latest.partition());
                TextBytes.put(none, "key", bytes);
                TextBytes.put(none, "value", null);
                return none;
            });
            object.put("nextOffset", latest.nextOffset());
            terminal().println(Json.write(object));
        } else {
            latest.record().ifPresent(printer::print);
        }
        terminal().flush();
        if (latest.isHeldBack()) {
            new OpenTransactions(terminal())
                    .tell(Map.of(new TopicPartition(topic, latest.partition()), latest.nextOffset()));
        }
        if (replicas.namesFreshness()) {
            terminal()
                    .error(latest.staleness()
                            .map(behind -> "the answer was at most " + behind.toMillis() + " ms behind")
                            .orElse("the replica could not tell how far it was behind"));
        }
    }

    private CliException noValue(PartitionTarget where, byte[] bytes, Values.Latest latest) {
        List<String> hints = new ArrayList<>();
        if (keyFormat == KeyFormat.TEXT && TypedBytes.readings(key).size() > 1) {
            hints.add("KEY is taken letter by letter; --key-format hex or base64 gives other bytes");
        }
        if (latest.isHeldBack()) {
            hints.add("ask again when that transaction has ended");
        }
        if (where.partition().isEmpty()
                && !(latest.isHeldBack() && latest.earlierPartitions().isEmpty())) {
            hints.add(
                    latest.earlierPartitions().isEmpty()
                            ? "if the key's writer has chosen the partition in another way, name it with --partition;"
                                    + " kcat and librdkafka do so unless they have partitioner=murmur2_random"
                            : "the topic has grown; for a value from before that, try "
                                    + latest.earlierPartitions().stream()
                                            .map(earlier -> "--partition " + earlier)
                                            .collect(Collectors.joining(", then ")));
        }
        String partition = where.topic() + "/" + latest.partition();
        String lack = latest.isHeldBack()
                ? " has no committed value in " + partition + " below offset " + latest.nextOffset()
                        + "; an open transaction holds back the records from there on"
                : " has no value in " + partition + ", which ends at offset " + latest.nextOffset();
        return new CliException(
                ExitCode.NOT_FOUND,
                "NO_VALUE",
                "the key " + TextBytes.quoted(bytes) + lack,
                String.join("\n", hints),
                null);
    }
}

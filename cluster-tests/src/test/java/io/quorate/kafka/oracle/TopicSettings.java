/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.oracle;

import static org.apache.kafka.common.message.ApiMessageType.ALTER_CONFIGS;
import static org.apache.kafka.common.message.ApiMessageType.DESCRIBE_CONFIGS;
import static org.apache.kafka.common.message.ApiMessageType.INCREMENTAL_ALTER_CONFIGS;

import io.quorate.kafka.oracle.Configs.Edit;
import java.math.BigDecimal;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;

/** Gives topics each setting that Kafka lists, with the values at the edges of its type, and reads them back. */
final class TopicSettings implements Story {
    private static final Configs ORDERS = new Configs(Configs.TOPIC, "orders");

    private static final List<String> NUMBERS = List.of(
            "-3",
            "-2",
            "-1",
            "0",
            "1",
            "3",
            "4",
            "9",
            "10",
            "14",
            "17",
            "18",
            "22",
            "23",
            "1048575",
            "1048576",
            "10485760",
            "2147483647",
            "2147483648",
            "9223372036854775807",
            "9223372036854775808",
            " 7 ",
            "+7",
            "007",
            "1.0",
            "7d",
            "1MiB",
            "");

    /** By Kafka's code for the type. */
    private static final Map<Integer, List<String>> VALUES = Map.of(
            1, List.of("true", "false", "TRUE", " false", "yes", "1", ""),
            2,
                    List.of(
                            "producer",
                            "uncompressed",
                            "zstd",
                            "gzip",
                            "none",
                            "LZ4",
                            "CreateTime",
                            "LogAppendTime",
                            "createtime",
                            ""),
            3, NUMBERS,
            5, NUMBERS,
            6, List.of("0", "1", "0.5", ".25", "0.010", "1e-2", "1.01", "-0.1", "NaN", "50%", ""),
            7,
                    List.of(
                            "compact",
                            "delete",
                            "compact,delete",
                            "delete, compact",
                            "delete,delete",
                            "Compact",
                            "",
                            ",",
                            "*",
                            "0:1",
                            "0:1,1:1",
                            "0:",
                            "0:1,".repeat(40) + "1:1"));

    /** Valid values of the settings that applications give most. */
    private static final List<Edit> USUAL = List.of(
            new Edit("retention.ms", Configs.SET, "3600000"),
            new Edit("retention.ms", Configs.SET, "-1"),
            new Edit("retention.bytes", Configs.SET, "1073741824"),
            new Edit("cleanup.policy", Configs.SET, "compact"),
            new Edit("max.message.bytes", Configs.SET, "2000000"),
            new Edit("min.insync.replicas", Configs.SET, "1"),
            new Edit("segment.ms", Configs.SET, "600000"));

    private static final String STORED = "other settings of topics";
    private static final String FORMS = "values of settings";

    /** The name, Kafka's default, and Quorate's. */
    private static final Set<String> OWN_DEFAULTS = Set.of(
            "flush.messages 9223372036854775807 1",
            "flush.ms 9223372036854775807 0",
            "max.decompressed.message.bytes 2147483639 2147483647",
            "message.timestamp.after.max.ms 3600000 9223372036854775807",
            "remote.copy.lag.bytes -1 0");

    private static final Set<String> OF_KAFKA_3 =
            Set.of("message.downconversion.enable", "message.format.version", "message.timestamp.difference.max.ms");

    /** The values that only Quorate takes. */
    private static final String LENIENT = String.join(
            "|",
            "(.*compaction.lag|delete.retention|local.retention|segment).ms=7d",
            "(local.retention|segment).bytes=(1MiB|1.0)",
            "compression.gzip.level=0",
            "max.decompressed.message.bytes=(-1|0|2147483647)",
            "segment.bytes=(\\d\\d|1048575)");

    @Override
    public void play(Trial trial) {
        Twin client = trial.connect();
        Names.create(client, "orders", 1);
        List<DescribeConfigsResourceResult> listed = client
                .ask(4, ORDERS.describe(null), DescribeConfigsResponseData.class)
                .kafka()
                .results()
                .get(0)
                .configs()
                .stream()
                .sorted(Comparator.comparing(DescribeConfigsResourceResult::name))
                .toList();
        Supplier<Edit> anyValue = () -> {
            var setting = trial.oneOf(listed);
            return new Edit(setting.name(), Configs.SET, trial.oneOf(VALUES.get((int) setting.configType())));
        };
        validate(client, Stream.generate(anyValue).limit(20).toList());
        trial.shuffle(
                () -> edit(trial, client, anyValue),
                () -> edit(trial, client, anyValue),
                () -> replace(trial, client),
                () -> describe(trial, client));
        client.ask(4, ORDERS.describe(null), DescribeConfigsResponseData.class);
    }

    /** A dry run changes nothing, so one request can try many values. The answer has the value as it would be stored. */
    private static void validate(Twin client, List<Edit> edits) {
        var request = new CreateTopicsRequestData().setValidateOnly(true);
        for (Edit edit : edits) {
            CreatableTopic topic = Names.creatable("t" + request.topics().size(), 1);
            topic.configs().add(new CreatableTopicConfig().setName(edit.name()).setValue(edit.value()));
            request.topics().add(topic);
        }
        client.ask(6, request, CreateTopicsResponseData.class);
    }

    private static void edit(Trial trial, Twin client, Supplier<Edit> anyValue) {
        Configs target = ORDERS;
        List<Edit> edits = List.of(trial.oneOf(USUAL));
        switch (trial.random.nextInt(6)) {
            case 0 -> target = new Configs(Configs.TOPIC, trial.oneOf(Names.ODD));
            case 1 -> edits = List.of(anyValue.get());
            case 2 ->
                edits = List.of(new Edit(
                        trial.oneOf("retention.ms", "cleanup.policy", "unknown", ""),
                        trial.oneOf(0, 1, 1, 4, -1),
                        null));
            case 3 ->
                edits = List.of(new Edit(
                        "cleanup.policy",
                        trial.oneOf(2, 3),
                        trial.oneOf("compact", "delete", "compact,delete", "other")));
            case 4 -> edits = List.of(new Edit(trial.oneOf("retention.ms", "unknown"), trial.oneOf(0, 2, 3), "1000"));
            default -> edits = trial.some(() -> trial.oneOf(USUAL));
        }
        var request = target.edit(edits).setValidateOnly(trial.oneIn(5));
        if (trial.oneIn(10)) {
            request.resources().add(request.resources().iterator().next().duplicate());
        }
        client.ask(trial.version(INCREMENTAL_ALTER_CONFIGS), request, IncrementalAlterConfigsResponseData.class);
    }

    private static void replace(Trial trial, Twin client) {
        Configs target = ORDERS;
        List<Edit> edits = List.of(trial.oneOf(USUAL));
        switch (trial.random.nextInt(5)) {
            case 0 -> target = new Configs(Configs.TOPIC, trial.oneOf(Names.ODD));
            case 1 ->
                edits = List.of(new Edit(trial.oneOf("retention.ms", "unknown"), Configs.SET, trial.oneOf("x", null)));
            default -> edits = trial.some(() -> trial.oneOf(USUAL));
        }
        client.ask(
                trial.version(ALTER_CONFIGS),
                target.replace(edits).setValidateOnly(trial.oneIn(5)),
                AlterConfigsResponseData.class);
    }

    private static void describe(Trial trial, Twin client) {
        int version = trial.version(DESCRIBE_CONFIGS);
        var request = new DescribeConfigsRequestData()
                .setIncludeSynonyms(trial.oneIn(2))
                .setIncludeDocumentation(version >= 3 && trial.oneIn(2));
        trial.some(() -> new Configs(Configs.TOPIC, Names.topic(trial))
                        .describe(
                                trial.oneIn(2)
                                        ? null
                                        : trial.some(() -> trial.oneIn(4)
                                                ? "unknown"
                                                : trial.oneOf(USUAL).name())))
                .forEach(one -> request.resources().addAll(one.resources()));
        client.ask(version, request, DescribeConfigsResponseData.class);
    }

    @Override
    public Set<String> opaque() {
        return Set.of("DescribeConfigs results.configs.documentation");
    }

    @Override
    public List<Accepted> accepted() {
        return List.of(
                Accepted.answer(
                        "default retention",
                        d -> isValue(d) && d.key().equals("retention.ms") && d.is(604_800_000, -1)),
                Accepted.answer(
                        "`max.message.bytes`",
                        d -> isValue(d)
                                && d.key().matches("max.message.bytes|message.max.bytes")
                                && d.is(1_048_588, 4_128_768)),
                Accepted.answer(
                        STORED,
                        d -> isValue(d) && OWN_DEFAULTS.contains(d.key() + " " + d.kafka() + " " + d.quorate())),
                Accepted.answer(
                        STORED,
                        d -> d.field().endsWith(".configs")
                                && d.kafka().equals(Difference.ABSENT)
                                && OF_KAFKA_3.contains(d.key())),
                // Kafka gives its cluster this setting when it is formatted.
                Accepted.answer(
                        STORED,
                        d -> d.field().endsWith(".configSource")
                                && d.key().equals("min.insync.replicas")
                                && d.is(3, 5)),
                Accepted.answer(
                        "synonyms of a setting",
                        d -> d.field().startsWith("results.configs.synonyms")
                                && !d.key().endsWith(" 1")),
                Accepted.answer(FORMS, d -> isValue(d) && plain(d.kafka()).equals(plain(d.quorate()))),
                Accepted.effect(
                        FORMS,
                        d -> d.is("INVALID_CONFIG", "NONE") && settingOf(d).matches(LENIENT)),
                Accepted.effect(
                        FORMS,
                        d -> d.is("NONE", "INVALID_CONFIG")
                                && settingOf(d).matches(".*replicas=,|cleanup.policy=other|.*ratio=NaN")),
                Accepted.answer(
                        "the settings of a topic with the empty name",
                        d -> d.key().equals("2 ") && d.is("INVALID_REQUEST", "INVALID_TOPIC_EXCEPTION")),
                Accepted.effect(
                        "tiered storage",
                        d -> d.is("INVALID_CONFIG", "NONE")
                                && settingOf(d).equalsIgnoreCase("remote.storage.enable=true")),
                Accepted.answer(
                        "a repetition in DescribeConfigs, DescribeLogDirs, ElectLeaders or ListOffsets",
                        d -> d.at("DescribeConfigs results", "DescribeConfigs results.configs") && d.requestRepeats()));
    }

    private static boolean isValue(Difference d) {
        return d.field().endsWith(".configs.value");
    }

    /** A value without the ways to spell it. */
    private static String plain(String value) {
        String text = value.replace(" ", "").toLowerCase(Locale.ROOT);
        return text.matches("[-+.0-9e]+")
                ? new BigDecimal(text).stripTrailingZeros().toString()
                : Stream.of(text.split(",", -1)).distinct().toList().toString();
    }

    /** The first setting of the row, as {@code name=value}. */
    private static String settingOf(Difference d) {
        if (d.request() instanceof CreateTopicsRequestData asked) {
            return asked.topics().find(d.key()).configs().stream()
                    .map(config -> config.name() + "=" + config.value())
                    .findFirst()
                    .orElse("");
        }
        return d.request() instanceof IncrementalAlterConfigsRequestData asked
                ? asked.resources().iterator().next().configs().stream()
                        .map(config -> config.name() + "=" + config.value())
                        .findFirst()
                        .orElse("")
                : "";
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.admin;

import io.quorate.kafka.admin.ConfigValue.Layer;
import io.quorate.kafka.admin.ConfigValue.Source;
import io.quorate.node.NodeSettings;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.api.SettingType;
import io.quorate.node.api.TopicSetting;
import io.quorate.node.api.TopicSettings;
import io.quorate.node.cluster.SettingsCodec;
import io.quorate.node.text.Suggestion;
import io.quorate.v1.Topic;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Translates between Kafka's topic configurations and the table of topic settings. Only three differ:
 *
 * <pre>
 *   Kafka                             Quorate
 *   max.message.bytes                 max.batch.bytes
 *   retention.ms, retention.bytes     -1 is no limit, which reads as 0
 *   0 for any of the three            1, because 0 would lift the limit
 * </pre>
 */
public final class TopicConfigs {
    private static final String MAX_MESSAGE_BYTES = "max.message.bytes";

    /** The limits, with the numbers that Kafka takes for them. */
    private static final Map<String, SettingType<Long>> LIMITS = Map.of(
            MAX_MESSAGE_BYTES,
            SettingType.number(0, Integer.MAX_VALUE),
            TopicSetting.RETENTION_MS.name(),
            SettingType.number(-1, Long.MAX_VALUE),
            TopicSetting.RETENTION_BYTES.name(),
            SettingType.number(Long.MIN_VALUE, Long.MAX_VALUE));

    /** By Kafka's name. */
    private static final SortedMap<String, TopicSetting<?>> ROWS = new TreeMap<>(TopicSetting.all());

    static {
        ROWS.remove(TopicSetting.MAX_BATCH_BYTES.name());
        ROWS.put(MAX_MESSAGE_BYTES, TopicSetting.MAX_BATCH_BYTES);
        // A tool that copies a topic to Kafka would fail at these names.
        ROWS.remove(TopicSetting.LEADER_ZONE.name());
        ROWS.remove(TopicSetting.COMPACTION.name());
        ROWS.remove(TopicSetting.TIERING.name());
    }

    private TopicConfigs() {}

    /**
     * Translates the configurations that a client sets, or refuses the first that is unknown or invalid. Kafka's error
     * for that is INVALID_CONFIG. The values of the change are valid as the {@code settings} of a gRPC request.
     */
    public static Result<TopicSettings.Change> toChange(Map<String, ? extends @Nullable String> configs) {
        SortedMap<String, String> values = new TreeMap<>();
        for (Map.Entry<String, ? extends @Nullable String> config : configs.entrySet()) {
            String name = config.getKey();
            String text = config.getValue();
            try {
                values.put(row(name).name(), toStored(name, text));
            } catch (IllegalArgumentException invalid) {
                return new Result.Refused<>(refusal(name, text, invalid));
            }
        }
        return new Result.Ok<>(new TopicSettings.Change(values));
    }

    /** Returns those of the topic's own settings that Kafka's clients see, by Quorate's names. */
    static Map<String, String> visible(TopicSettings settings) {
        SortedMap<String, String> given = new TreeMap<>(settings.given());
        given.keySet().retainAll(ROWS.values().stream().map(TopicSetting::name).toList());
        return given;
    }

    static Refusal refusal(String name, @Nullable String text, IllegalArgumentException invalid) {
        return SettingType.refusal(name, text == null ? "" : text, String.valueOf(invalid.getMessage()));
    }

    /** @throws IllegalArgumentException with a message that follows the name */
    static TopicSetting<?> row(String name) {
        TopicSetting<?> row = ROWS.get(name);
        if (row == null) {
            throw new IllegalArgumentException(
                    "is none of Kafka's topic settings" + Suggestion.of(name, ROWS.keySet()));
        }
        return row;
    }

    /** @throws IllegalArgumentException with a message that follows the text */
    static String toStored(String name, @Nullable String text) {
        TopicSetting<?> row = row(name);
        SettingType<?> type = LIMITS.containsKey(name) ? LIMITS.get(name) : row.type();
        // An empty value would restore the default. For cleanup.policy that starts to delete, and Kafka means the
        // opposite.
        if (text == null || (text.isBlank() && !row.orElse().equals(""))) {
            throw new IllegalArgumentException("has no value; it takes " + type.limits());
        }
        String stored = type.toStored(text.strip());
        if (!LIMITS.containsKey(name)) {
            return stored;
        }
        long limit = Long.parseLong(stored);
        return limit < 0 ? TopicSettings.NO_LIMIT : String.valueOf(Math.max(1, limit));
    }

    /** Describes the topic in the answer to a gRPC request that has created or changed it. */
    public static List<ConfigValue> describe(Topic topic, NodeSettings node) {
        TopicSettings settings = new TopicSettings(SettingsCodec.decode(topic.getSettingsList()), Map.of());
        return describe(settings, topic.getReplicationFactor(), node.maxBatchBytes());
    }

    /**
     * Returns all of Kafka's topic configurations, by name.
     *
     * @param nodeBatchBytes the batch limit of a topic that has none of its own
     */
    public static List<ConfigValue> describe(TopicSettings settings, int replicationFactor, int nodeBatchBytes) {
        List<ConfigValue> all = new ArrayList<>(ROWS.size());
        ROWS.forEach((name, row) -> {
            Layer fallback = fallbackOf(name, replicationFactor, nodeBatchBytes);
            List<Layer> layers = settings.given().containsKey(row.name())
                    ? List.of(new Layer(toText(name, settings.get(row)), Source.TOPIC), fallback)
                    : List.of(fallback);
            all.add(new ConfigValue(name, layers, row.type().kind(), false, documentationOf(name, settings)));
        });
        return all;
    }

    /** Returns the value of a topic that sets none. */
    static Layer fallbackOf(String name, int replicationFactor, int nodeBatchBytes) {
        return switch (name) {
            case MAX_MESSAGE_BYTES ->
                new Layer(
                        String.valueOf(nodeBatchBytes),
                        nodeBatchBytes == NodeSettings.DEFAULT_MAX_BATCH_BYTES
                                ? Source.DEFAULT
                                : Source.NODE_CONFIGURATION);
            // Consoles warn by this number, and an append needs a majority.
            case "min.insync.replicas" -> new Layer(String.valueOf(replicationFactor / 2 + 1), Source.DEFAULT);
            default -> new Layer(toText(name, row(name).orElse()), Source.DEFAULT);
        };
    }

    private static String toText(String name, @Nullable Object value) {
        String text = String.valueOf(value);
        return LIMITS.containsKey(name) && text.equals("0") ? "-1" : text;
    }

    private static String documentationOf(String name, TopicSettings settings) {
        TopicSetting<?> row = row(name);
        if (name.equals(MAX_MESSAGE_BYTES)) {
            return "Largest record batch that the topic accepts. The nodes' `limits.max_batch_bytes` bounds it.";
        }
        if (row.equals(TopicSetting.CLEANUP_POLICY)) {
            // Kafka's clients have no other way to learn that compaction is off.
            return row.description()
                    + settings.noteOn(row).map(why -> " Here " + why + ".").orElse("");
        }
        Optional<String> note = LIMITS.containsKey(name) || row.equals(TopicSetting.REMOTE_STORAGE_ENABLE)
                ? settings.noteOn(row)
                : Optional.empty();
        return row.description().replace("0 or -1: ", "-1: ")
                + note.map(why -> " It is " + why + ".").orElse("");
    }
}

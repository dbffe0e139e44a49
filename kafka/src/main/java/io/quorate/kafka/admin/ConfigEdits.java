/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.admin;

import io.quorate.node.api.ClusterSettings;
import io.quorate.node.api.QueueSettings;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.api.SettingType;
import io.quorate.node.api.TopicSetting;
import io.quorate.node.api.TopicSettings;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The changes that a client asks for on one resource. They are applied to the settings that it has now. Deleting an unknown
 * setting does nothing: kafka-reassign-partitions removes its throttles after each move, whether they were set or not.
 *
 * @param replacesAll whether the settings that are not named get their defaults back, as in AlterConfigs
 */
record ConfigEdits(List<Edit> edits, boolean replacesAll) {
    static final byte SET = 0;
    static final byte DELETE = 1;
    static final byte APPEND = 2;
    static final byte SUBTRACT = 3;

    private static final String NO_LIST = "is no list, so it can only be set or deleted";

    record Edit(String name, byte operation, @Nullable String value) {}

    /** Works out one new value. Throws an {@link IllegalArgumentException} whose message follows the value. */
    private interface Editor {
        void apply(Edit edit, Map<String, String> change);
    }

    /** Returns only the settings that differ, so that repeating a retention needs no right to delete. */
    Result<Map<String, String>> ofTopic(TopicSettings now) {
        return changeOf(TopicConfigs.visible(now), (edit, change) -> {
            if (edit.operation() == DELETE && !TopicConfigs.has(edit.name())) {
                return;
            }
            TopicSetting<?> row = TopicConfigs.row(edit.name(), edit.value());
            change.put(
                    row.name(),
                    switch (edit.operation()) {
                        case DELETE -> "";
                        case APPEND, SUBTRACT ->
                            TopicConfigs.toStored(
                                    edit.name(), listAfter(edit, row.type(), String.valueOf(now.get(row))));
                        default -> TopicConfigs.toStored(edit.name(), edit.value());
                    });
        });
    }

    Result<Map<String, String>> ofCluster(ClusterSettings now) {
        return changeOf(now.given(), (edit, change) -> {
            if (edit.operation() == DELETE && !now.given().containsKey(edit.name())) {
                return;
            }
            SettingType<?> type =
                    ClusterSettings.named(edit.name(), edit.value()).type();
            String text = edit.operation() == SET
                    ? Objects.requireNonNullElse(edit.value(), "").strip()
                    : "";
            if (edit.operation() != DELETE && text.isEmpty()) {
                throw new IllegalArgumentException("must be set to a value or deleted; it takes " + type.limits());
            }
            change.put(edit.name(), type.toStored(text));
        });
    }

    /** An empty value restores the default. That is how Kafka's users switch dead letters off. */
    Result<Map<String, String>> ofGroup(QueueSettings now) {
        return changeOf(now.given(), (edit, change) -> {
            if (edit.operation() > DELETE) {
                throw new IllegalArgumentException(NO_LIST);
            }
            change.put(
                    edit.name(),
                    edit.operation() == DELETE
                            ? ""
                            : Objects.requireNonNullElse(edit.value(), "").strip());
        });
    }

    /** Returns no change, or a refusal. */
    Result<Map<String, String>> ofNode() {
        return changeOf(Map.of(), (edit, change) -> {
            if (edit.operation() != DELETE) {
                throw new IllegalArgumentException(
                        "cannot be changed on one node; "
                                + ClusterSettings.ALL.stream()
                                        .map(ClusterSettings.Row::name)
                                        .collect(Collectors.joining(", "))
                                + " are changed on the default broker (--entity-default), and a node's own keys in its configuration");
            }
        });
    }

    private Result<Map<String, String>> changeOf(Map<String, String> given, Editor editor) {
        SortedMap<String, String> change = new TreeMap<>();
        if (replacesAll) {
            given.keySet().forEach(name -> change.put(name, ""));
        }
        Set<String> named = new TreeSet<>();
        for (Edit edit : edits) {
            if (!named.add(edit.name())) {
                return malformed(edit, "is named twice; give each setting once");
            }
            if (edit.operation() < SET || edit.operation() > SUBTRACT) {
                return malformed(edit, "has the unknown operation " + edit.operation());
            }
            if (edit.operation() != DELETE && edit.value() == null) {
                return malformed(edit, "has no value; give it one, or delete it");
            }
            try {
                editor.apply(edit, change);
            } catch (IllegalArgumentException invalid) {
                return new Result.Refused<>(TopicConfigs.refusal(edit.name(), edit.value(), invalid));
            }
        }
        change.entrySet().removeIf(entry -> entry.getValue().equals(given.getOrDefault(entry.getKey(), "")));
        return new Result.Ok<>(change);
    }

    /** The refusal names no field, so Kafka's error is INVALID_REQUEST and not INVALID_CONFIG. */
    private static Result<Map<String, String>> malformed(Edit edit, String problem) {
        return new Result.Refused<>(Refusal.of(
                Refusal.Reason.INVALID_ARGUMENT, "setting \"" + SettingType.shortened(edit.name()) + "\" " + problem));
    }

    private static String listAfter(Edit edit, SettingType<?> type, String before) {
        if (type.kind() != SettingType.Kind.LIST) {
            throw new IllegalArgumentException(NO_LIST);
        }
        Set<String> items = new LinkedHashSet<>(itemsOf(before));
        List<String> named = itemsOf(TopicConfigs.toStored(edit.name(), edit.value()));
        if (edit.operation() == APPEND) {
            items.addAll(named);
        } else {
            named.forEach(items::remove);
        }
        return String.join(",", items);
    }

    private static List<String> itemsOf(String list) {
        return list.isEmpty() || list.equals(TopicSettings.NO_ITEMS) ? List.of() : List.of(list.split(",", -1));
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.api;

import io.quorate.node.text.Suggestion;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The values that a queue has for the rows of {@link QueueSetting}.
 *
 * @param given the values that were set, in their stored form
 */
public record QueueSettings(Map<String, String> given) {
    /** With these, a queue skips and drops no record. */
    public static final QueueSettings DEFAULT = new QueueSettings(Map.of());

    /** The default limit of a queue that sets failing records aside, or that would repeat them without pause. */
    private static final String FEW_DELIVERIES = "5";

    public QueueSettings {
        given = given.isEmpty() ? Map.of() : Collections.unmodifiableMap(new TreeMap<>(given));
    }

    public <T> T get(QueueSetting<T> setting) {
        String text = given.get(setting.name());
        return text == null ? defaultOf(setting) : setting.type().read().apply(text);
    }

    public <T> T defaultOf(QueueSetting<T> setting) {
        boolean isFew = setting.name().equals(QueueSetting.DELIVERY_LIMIT.name())
                && (deadLetterTopic().isPresent() || backoffMillis() == 0);
        return isFew ? setting.type().read().apply(FEW_DELIVERIES) : setting.orElse();
    }

    public long lockMillis() {
        return get(QueueSetting.LOCK_MS);
    }

    /** 0 for no limit. */
    public int deliveryLimit() {
        return get(QueueSetting.DELIVERY_LIMIT).intValue();
    }

    public int maxLocks() {
        return get(QueueSetting.MAX_LOCKS).intValue();
    }

    public long backoffMillis() {
        return get(QueueSetting.BACKOFF_MS);
    }

    public long maxBackoffMillis() {
        return Math.max(backoffMillis(), get(QueueSetting.MAX_BACKOFF_MS));
    }

    public boolean isOrdered() {
        return get(QueueSetting.ORDER).equals("key");
    }

    public boolean allowsRenewal() {
        return get(QueueSetting.RENEWAL);
    }

    public Optional<String> deadLetterTopic() {
        return Optional.ofNullable(given.get(QueueSetting.DEAD_LETTER_TOPIC.name()));
    }

    /** Whether a dead record stays in the queue until it has a dead letter. */
    public boolean keepsDead() {
        return deadLetterTopic().isPresent() || get(QueueSetting.DEAD_RECORDS).equals("keep");
    }

    public boolean holdsRecords() {
        return get(QueueSetting.HOLD_RECORDS);
    }

    public boolean copiesRecords() {
        return get(QueueSetting.COPY_RECORD);
    }

    /** Adds the settings that a user has written, or refuses the first that is unknown or invalid. An empty text restores the default. */
    public Result<QueueSettings> with(Map<String, String> texts) {
        Map<String, String> all = new TreeMap<>(given);
        for (Map.Entry<String, String> entry : texts.entrySet()) {
            try {
                all.put(entry.getKey(), parse(entry.getKey(), entry.getValue()));
            } catch (IllegalArgumentException invalid) {
                return new Result.Refused<>(
                        SettingType.refusal(entry.getKey(), entry.getValue(), String.valueOf(invalid.getMessage())));
            }
        }
        all.values().removeIf(String::isEmpty);
        return new QueueSettings(all).ifConsistent();
    }

    private static String parse(String name, String text) {
        QueueSetting<?> row = QueueSetting.all().get(name);
        if (row == null) {
            Set<String> names = QueueSetting.all().keySet();
            throw new IllegalArgumentException("is unknown: a queue has " + String.join(", ", names)
                    + Suggestion.ofSetting(name, text, names, true));
        }
        return row.type().toStored(text);
    }

    private Result<QueueSettings> ifConsistent() {
        // Each delivery is a command in the log. An endless loop would fill the disk.
        if (deliveryLimit() == 0 && backoffMillis() == 0) {
            return refuse(
                    QueueSetting.BACKOFF_MS,
                    "would repeat a failing record without pause or end; raise it, or set "
                            + QueueSetting.DELIVERY_LIMIT.name());
        }
        return get(QueueSetting.HEARTBEAT_MS) < get(QueueSetting.SESSION_MS)
                ? new Result.Ok<>(this)
                : refuse(QueueSetting.HEARTBEAT_MS, "must be less than " + QueueSetting.SESSION_MS.name());
    }

    private Result<QueueSettings> refuse(QueueSetting<Long> setting, String problem) {
        return new Result.Refused<>(
                SettingType.refusal(setting.name(), get(setting).toString(), problem));
    }
}

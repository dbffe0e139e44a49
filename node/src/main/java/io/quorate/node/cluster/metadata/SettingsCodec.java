/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.metadata;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.quorate.node.api.TopicSetting;
import io.quorate.node.api.TopicSettings;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Writes and reads the settings in the messages that have them: the creation of a topic, its change, and its snapshot.
 * Three settings have fields of their own, which every release reads. All others are in the message's map.
 */
final class SettingsCodec {
    private record OwnField(String name, TopicSetting<Long> setting) {}

    private static final List<OwnField> OWN_FIELDS = List.of(
            new OwnField("max_batch_bytes", TopicSetting.MAX_BATCH_BYTES),
            new OwnField("retention_ms", TopicSetting.RETENTION_MS),
            new OwnField("retention_bytes", TopicSetting.RETENTION_BYTES));

    private SettingsCodec() {}

    /** Sets the three fields, and returns the settings for the map. */
    static Map<String, String> write(TopicSettings.Change settings, Message.Builder message) {
        SortedMap<String, String> others = new TreeMap<>(settings.values());
        for (OwnField own : OWN_FIELDS) {
            others.remove(own.setting().name());
            settings.get(own.setting()).ifPresent(value -> {
                FieldDescriptor field = message.getDescriptorForType().findFieldByName(own.name());
                boolean isInt = field.getJavaType() == FieldDescriptor.JavaType.INT;
                message.setField(field, isInt ? (Object) Math.toIntExact(value) : (Object) value);
            });
        }
        return others;
    }

    static TopicSettings.Change read(Message message, Map<String, String> map) {
        SortedMap<String, String> all = new TreeMap<>(map);
        for (OwnField own : OWN_FIELDS) {
            FieldDescriptor field = message.getDescriptorForType().findFieldByName(own.name());
            if (message.hasField(field)) {
                all.put(own.setting().name(), message.getField(field).toString());
            }
        }
        return new TopicSettings.Change(all);
    }
}

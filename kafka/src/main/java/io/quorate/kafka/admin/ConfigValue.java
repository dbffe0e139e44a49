/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.admin;

import io.quorate.node.api.SettingType;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One setting as Kafka's clients see it.
 *
 * @param layers the value in effect first, and then those that it overrides. Kafka calls them synonyms
 */
public record ConfigValue(
        String name, List<Layer> layers, SettingType.Kind kind, boolean readOnly, String documentation) {
    /** Where a value comes from. Tools copy and reconcile settings by it. */
    public enum Source {
        TOPIC(1),
        CLUSTER(3),
        NODE_CONFIGURATION(4),
        DEFAULT(5),
        GROUP(8);

        private final byte code;

        Source(int code) {
            this.code = (byte) code;
        }

        public byte code() {
            return code;
        }
    }

    public record Layer(@Nullable String value, Source source) {}

    public @Nullable String value() {
        return layers.get(0).value();
    }

    public Source source() {
        return layers.get(0).source();
    }

    byte typeCode() {
        return switch (kind) {
            case BOOLEAN -> 1;
            case STRING -> 2;
            case INT -> 3;
            case LONG -> 5;
            case DOUBLE -> 6;
            case LIST -> 7;
        };
    }
}

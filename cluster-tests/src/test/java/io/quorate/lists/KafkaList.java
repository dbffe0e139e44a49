/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.lists;

import io.quorate.kafka.AnyVersion;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.types.ArrayOf;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * One list in one of Kafka's requests. It writes the request from the schema, because Kafka's own classes would take minutes
 * for some. An inner list comes so often that the request reaches its limit of elements. Every other list has one element.
 *
 * @param path the names of the fields from the request to the list, such as {@code /topics/partitions}
 */
record KafkaList(ApiMessageType api, short version, String path) {
    // The limits in docs/reference/kafka.md.
    private static final int MAX_FIELDS = 250_000;
    private static final int MAX_LIST_ELEMENTS = 15_000;
    private static final int MAX_ELEMENTS = 25_000;
    private static final int MAX_ELEMENTS_OF_NUMBERS = 50_000;

    private static final Set<String> KINDS_OF_KEYS = Set.of("STRING", "UUID", "INT32");

    /**
     * Each list in the newest version that has it, and in the newest one that a node translates. A request that has changed
     * from names to ids comes in both forms.
     */
    static List<KafkaList> allOf(ApiMessageType api, int[] versions) {
        Map<String, KafkaList> lists = new LinkedHashMap<>();
        for (int version : versions) {
            Schema schema = AnyVersion.requestSchema(api, version);
            String form = schema.toString().contains("topic_id") + " " + (version < api.lowestSupportedVersion());
            pathsIn(schema, "").forEach(path -> lists.put(path + form, new KafkaList(api, (short) version, path)));
        }
        return new ArrayList<>(lists.values());
    }

    private static Stream<String> pathsIn(Type type, String path) {
        if (type instanceof Schema struct) {
            return Stream.of(struct.fields()).flatMap(field -> pathsIn(field.def.type, path + "/" + field.def.name));
        }
        return type.arrayElementType().stream()
                .flatMap(element -> Stream.concat(Stream.of(path), pathsIn(element, path)));
    }

    /** The most elements that a node takes in this list. */
    int largestSize() {
        Writer none = new Writer(0, false, Map.of());
        Writer one = new Writer(1, false, Map.of());
        int bySum = Math.min(
                (MAX_FIELDS - none.fields) / (one.fields - none.fields),
                (maxElements() - none.elements) / (one.elements - none.elements));
        return Math.min(MAX_LIST_ELEMENTS, bySum);
    }

    private int maxElements() {
        return api == ApiMessageType.ALTER_PARTITION_REASSIGNMENTS || api == ApiMessageType.OFFSET_FETCH
                ? MAX_ELEMENTS_OF_NUMBERS
                : MAX_ELEMENTS;
    }

    private int copies() {
        return path.lastIndexOf('/') > 0 ? maxElements() / MAX_LIST_ELEMENTS + 1 : 1;
    }

    /**
     * @param inSequence whether each element has another name, id or number. Otherwise all are equal
     * @param values by the name of the field; other fields are zero or empty
     */
    byte[] frame(int size, boolean inSequence, Map<String, Object> values) {
        ByteBuffer bytes = new Writer(size, inSequence, values).bytes;
        return Arrays.copyOf(bytes.putInt(0, bytes.position() - Integer.BYTES).array(), bytes.position());
    }

    @Override
    public String toString() {
        return api.name + " " + version + " " + path;
    }

    private final class Writer {
        private final ByteBuffer bytes;
        private final int size;
        private final boolean inSequence;
        private final Map<String, Object> values;
        private final String outerPath = path.substring(0, path.lastIndexOf('/'));

        /** The names of types without their prefixes. A request has up to 250,000 fields, but few types. */
        private final Map<String, String> kinds = new HashMap<>();

        private int fields = 4;
        private int elements;

        /** The number of the present element, until a field has taken it. */
        private int number = -1;

        Writer(int size, boolean inSequence, Map<String, Object> values) {
            this.bytes = ByteBuffer.allocate(1_024 + 160 * size * copies());
            this.size = size;
            this.inSequence = inSequence;
            this.values = values;
            bytes.putInt(0).putShort(api.apiKey()).putShort(version).putInt(1).putShort((short) 0);
            if (api.requestHeaderVersion(version) > 1) {
                bytes.put((byte) 0);
                fields++;
            }
            write(AnyVersion.requestSchema(api, version), "", "");
        }

        private void write(Type type, String name, String at) {
            Optional<Type> element = type.arrayElementType();
            if (type instanceof Schema struct) {
                for (BoundField field : struct.fields()) {
                    write(field.def.type, field.def.name, field.def.type.isArray() ? at + "/" + field.def.name : at);
                }
            } else if (element.isPresent()) {
                writeList(type, element.get(), name, at);
            } else {
                fields += Type.UUID.equals(type) ? 2 : Type.FLOAT64.equals(type) ? 0 : 1;
                type.write(bytes, valueOf(((Type.DocumentedType) type).typeName(), name));
            }
        }

        private void writeList(Type list, Type element, String name, String at) {
            int length = at.equals(path) ? size : at.equals(outerPath) ? copies() : 1;
            fields++;
            elements += length;
            if (list instanceof ArrayOf) {
                bytes.putInt(length);
            } else {
                new ByteBufferAccessor(bytes).writeUnsignedVarint(length + 1);
            }
            boolean isNumbered = inSequence && at.equals(path);
            for (int index = 0; index < length; index++) {
                number = isNumbered ? index : -1;
                write(element, name, at);
            }
            number = -1;
        }

        private Object valueOf(String type, String name) {
            String kind = kinds.computeIfAbsent(type, full -> full.replaceAll("COMPACT_|NULLABLE_", ""));
            int key = number;
            if (key >= 0 && KINDS_OF_KEYS.contains(kind)) {
                number = -1;
                return kind.equals("STRING")
                        ? TimedNode.name(key)
                        : kind.equals("UUID") ? new Uuid(1, key) : (Object) key;
            }
            if (values.containsKey(name)) {
                return values.get(name);
            }
            return switch (kind) {
                case "BOOLEAN" -> false;
                case "INT8" -> (Object) (byte) 0;
                case "INT16" -> (Object) (short) 0;
                case "INT32" -> (Object) 0;
                case "INT64" -> (Object) 0L;
                case "FLOAT64" -> (Object) 0.0;
                case "UUID" -> Uuid.ZERO_UUID;
                case "STRING" -> "";
                case "BYTES" -> ByteBuffer.allocate(0);
                case "RECORDS" -> MemoryRecords.EMPTY;
                case "TAGGED_FIELDS" -> new TreeMap<Integer, Object>();
                default -> throw new AssertionError("no value for " + name + " of the type " + type);
            };
        }
    }
}

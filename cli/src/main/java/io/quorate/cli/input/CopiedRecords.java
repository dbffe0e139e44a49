/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.input;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.Longs;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import io.quorate.client.LogRecord;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Turns the JSON of three programs into the records that it shows. The fields of each object tell them apart.
 *
 * <pre>
 *                     value     time          headers                  bytes that are not UTF-8
 * read -o json        value     timestampMs   [{"name":…,"value":…}]   in keyBase64 and valueBase64
 * kcat -J             payload   ts            ["name","value",…]       as they are
 * rpk topic consume   value     timestamp     [{"key":…,"value":…}]    are lost
 * </pre>
 */
final class CopiedRecords implements RecordSource {
    private static final String CURE = "--input json takes the output of quorate read -o json, kcat -J and rpk topic"
            + " consume; for JSON of your own, use --input objects or --key-field";
    private static final Set<String> COPIED =
            Set.of("partition", "timestampMs", "key", "keyBase64", "value", "valueBase64", "headers");
    private static final Set<String> COPIED_OF_KCAT = Set.of("partition", "ts", "key", "payload", "headers");

    private final JsonObjects objects;
    private final Consumer<String> remarks;
    private boolean warnedOfTombstones;

    /** @param remarks gets sentences that follow the file's name */
    CopiedRecords(JsonObjects objects, Consumer<String> remarks) {
        this.objects = objects;
        this.remarks = remarks;
    }

    @Override
    public @Nullable InputRecord next() throws IOException {
        JsonObjects.Text object = objects.next();
        return object == null ? null : object.parse((reader, text) -> new Fields(object, reader).record());
    }

    /** @param text of a string or number */
    private record Value(JsonToken kind, @Nullable String text) {}

    /** The fields of a record or of a header. */
    private final class Fields {
        private final JsonObjects.Text object;
        private final Map<String, Value> values = new LinkedHashMap<>();
        private final List<LogRecord.Header> headers = new ArrayList<>();

        Fields(JsonObjects.Text object, JsonReader reader) throws IOException {
            this.object = object;
            reader.beginObject();
            while (reader.hasNext()) {
                String name = reader.nextName();
                if (values.containsKey(name)) {
                    throw bad("has " + BadInputException.quote(name) + " twice");
                }
                values.put(name, read(name, reader));
            }
            reader.endObject();
        }

        private Value read(String name, JsonReader reader) throws IOException {
            JsonToken next = reader.peek();
            if (name.equals("headers") && next != JsonToken.NULL) {
                require(next == JsonToken.BEGIN_ARRAY, "has headers that are no array");
                readHeaders(reader);
            } else if (next == JsonToken.STRING || next == JsonToken.NUMBER) {
                return new Value(next, reader.nextString());
            } else {
                reader.skipValue();
            }
            return new Value(next, null);
        }

        private void readHeaders(JsonReader reader) throws IOException {
            reader.beginArray();
            while (reader.hasNext()) {
                if (reader.peek() == JsonToken.STRING) {
                    headers.add(headerOfKcat(reader));
                } else {
                    require(reader.peek() == JsonToken.BEGIN_OBJECT, "has a header that is no object");
                    headers.add(new Fields(object, reader).header());
                }
            }
            reader.endArray();
        }

        private LogRecord.Header headerOfKcat(JsonReader reader) throws IOException {
            String name = new String(object.bytesOf(reader.nextString()), UTF_8);
            if (reader.peek() == JsonToken.NULL) {
                reader.nextNull();
                return LogRecord.Header.withoutValue(name);
            }
            require(reader.peek() == JsonToken.STRING, "has a header without a name or a value");
            return new LogRecord.Header(name, object.rawBytesOf(reader.nextString()));
        }

        private LogRecord.Header header() {
            String name = string(values.containsKey("name") ? "name" : "key");
            byte[] value = bytes("value");
            if (name == null || (value == null && !values.containsKey("value"))) {
                throw bad("has a header without a name or a value");
            }
            String decoded = new String(object.bytesOf(name), UTF_8);
            return value == null ? LogRecord.Header.withoutValue(decoded) : new LogRecord.Header(decoded, value);
        }

        InputRecord record() {
            boolean hasValue = values.containsKey("value") || values.containsKey("valueBase64");
            if (!hasValue && values.containsKey("payload")) {
                return ofKcat();
            }
            if (isOfRpk()) {
                return ofRpk(hasValue);
            }
            require(hasValue, "has no value and no valueBase64");
            if (values.containsKey("valueSizeBytes")) {
                throw new BadInputException(
                        object.line(), "has a value that a read has cut", "read the records without maxValueBytes");
            }
            requireOnly(COPIED);
            return recordOf(bytes("key"), bytes("value"), number("timestampMs", 0, Long.MAX_VALUE));
        }

        private InputRecord ofKcat() {
            if (values.containsKey("payload_error") || values.containsKey("key_error")) {
                throw new BadInputException(
                        object.line(), "has a record that kcat could not decode", "run kcat -J without -s");
            }
            requireOnly(COPIED_OF_KCAT);
            String key = string("key");
            String value = string("payload");
            return recordOf(
                    key == null ? null : object.rawBytesOf(key),
                    value == null ? null : object.rawBytesOf(value),
                    number("ts", -1, Long.MAX_VALUE));
        }

        private boolean isOfRpk() {
            Value time = values.get("timestamp");
            return time != null
                    && time.kind() == JsonToken.NUMBER
                    && values.keySet().containsAll(List.of("topic", "partition", "offset"))
                    && !values.containsKey("timestampMs");
        }

        private InputRecord ofRpk(boolean hasValue) {
            if (values.containsKey("value_size")) {
                throw new BadInputException(
                        object.line(), "has only the size of a value", "run rpk without --meta-only");
            }
            // Go writes this escape for an invalid byte, and the character itself without an escape.
            if (object.json().replace("\\\\", "").contains("\\ufffd")) {
                throw new BadInputException(
                        object.line(),
                        "has \\ufffd, which rpk writes in place of bytes that are not UTF-8",
                        "export binary records with kcat -J, which keeps their bytes");
            }
            if (!hasValue && !warnedOfTombstones) {
                warnedOfTombstones = true;
                remarks.accept("has no value in line " + object.line()
                        + ", so that record is a tombstone; older releases of rpk also write an empty value so");
            }
            return recordOf(bytes("key"), bytes("value"), number("timestamp", -1, Long.MAX_VALUE));
        }

        /** A record that was read has further fields about its source. In any other, they are data that would be lost. */
        private void requireOnly(Set<String> copied) {
            if (!values.containsKey("offset")) {
                for (String name : values.keySet()) {
                    require(copied.contains(name), "has the unknown field " + BadInputException.quote(name));
                }
            }
        }

        @SuppressWarnings("NullAway") // the class file of LogRecord does not say that a value may be null
        private InputRecord recordOf(byte @Nullable [] key, byte @Nullable [] value, long timestampMillis) {
            long partition = number("partition", 0, Integer.MAX_VALUE);
            return new InputRecord(
                    new LogRecord(Optional.ofNullable(key), value, headers, timestampMillis),
                    partition < 0 ? OptionalInt.empty() : OptionalInt.of((int) partition),
                    object.line());
        }

        private @Nullable String string(String name) {
            Value value = values.get(name);
            if (value == null || value.kind() == JsonToken.NULL) {
                return null;
            }
            require(value.kind() == JsonToken.STRING, "has a " + name + " that is no string");
            return value.text();
        }

        private byte @Nullable [] bytes(String name) {
            String text = string(name);
            String base64 = string(name + "Base64");
            if (base64 == null) {
                return text == null ? null : object.bytesOf(text);
            }
            require(text == null, "has both " + name + " and " + name + "Base64");
            try {
                return Base64.getDecoder().decode(base64);
            } catch (IllegalArgumentException e) {
                throw bad("has a " + name + "Base64 that is not base64");
            }
        }

        /** -1 if the field is missing. The digits never pass through a double. */
        private long number(String name, long min, long max) {
            Value value = values.get(name);
            if (value == null || value.kind() == JsonToken.NULL) {
                return -1;
            }
            String text = value.text();
            if (text == null) {
                throw bad("has a " + name + " that is no number");
            }
            Long number = Longs.tryParse(text);
            if (number == null || number < min || number > max) {
                throw bad("has the " + name + " " + BadInputException.quote(text) + ", which is no whole number from "
                        + min + " to " + max);
            }
            return number;
        }

        private void require(boolean holds, String problem) {
            if (!holds) {
                throw bad(problem);
            }
        }

        private BadInputException bad(String problem) {
            return new BadInputException(object.line(), problem, CURE);
        }
    }
}

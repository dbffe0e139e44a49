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
import org.jspecify.annotations.Nullable;

/** Turns the output of {@code read -o json} into the records that it shows. */
final class CopiedRecords implements RecordSource {
    private static final String CURE =
            "--input json takes the output of quorate read -o json; for JSON of your own, use --input objects or --key-field";
    private static final Set<String> COPIED =
            Set.of("partition", "timestampMs", "key", "keyBase64", "value", "valueBase64", "headers");

    private final JsonObjects objects;

    CopiedRecords(TextInput in) {
        this.objects = new JsonObjects(in);
    }

    @Override
    public @Nullable InputRecord next() throws IOException {
        JsonObjects.Text object = objects.next();
        return object == null ? null : object.parse((reader, text) -> new Fields(object, reader).record());
    }

    /** The fields of a record or of a header. */
    private static final class Fields {
        private final JsonObjects.Text object;
        private final Map<String, @Nullable String> values = new LinkedHashMap<>();
        private final List<LogRecord.Header> headers = new ArrayList<>();

        Fields(JsonObjects.Text object, JsonReader reader) throws IOException {
            this.object = object;
            require(reader.peek() == JsonToken.BEGIN_OBJECT, "has a header that is no object");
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

        private @Nullable String read(String name, JsonReader reader) throws IOException {
            JsonToken next = reader.peek();
            if (next == JsonToken.NULL || !(COPIED.contains(name) || name.equals("name"))) {
                reader.skipValue();
                return null;
            }
            if (name.equals("headers")) {
                require(next == JsonToken.BEGIN_ARRAY, "has headers that are no array");
                reader.beginArray();
                while (reader.hasNext()) {
                    headers.add(new Fields(object, reader).header());
                }
                reader.endArray();
                return null;
            }
            boolean numeric = name.equals("partition") || name.equals("timestampMs");
            if (next != JsonToken.STRING && !(numeric && next == JsonToken.NUMBER)) {
                throw bad("has a " + name + " that is no " + (numeric ? "number" : "string"));
            }
            return reader.nextString();
        }

        @SuppressWarnings("NullAway") // the class file of LogRecord does not say that a value may be null
        InputRecord record() {
            require(
                    values.containsKey("value") || values.containsKey("valueBase64"),
                    "has no value and no valueBase64");
            if (values.containsKey("valueSizeBytes")) {
                throw new BadInputException(
                        object.line(), "has a value that a read has cut", "read the records without maxValueBytes");
            }
            // A record that was read has further fields about its source. In any other, they are data that would be
            // lost.
            if (!values.containsKey("offset")) {
                for (String name : values.keySet()) {
                    require(COPIED.contains(name), "has the unknown field " + BadInputException.quote(name));
                }
            }
            long partition = number("partition", Integer.MAX_VALUE);
            return new InputRecord(
                    new LogRecord(
                            Optional.ofNullable(bytes("key")),
                            bytes("value"),
                            headers,
                            number("timestampMs", Long.MAX_VALUE)),
                    partition < 0 ? OptionalInt.empty() : OptionalInt.of((int) partition),
                    object.line());
        }

        private LogRecord.Header header() {
            String name = values.get("name");
            byte[] value = bytes("value");
            if (name == null || value == null) {
                throw bad("has a header without a name or a value");
            }
            return new LogRecord.Header(new String(object.bytesOf(name), UTF_8), value);
        }

        private byte @Nullable [] bytes(String name) {
            String text = values.get(name);
            String base64 = values.get(name + "Base64");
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
        private long number(String name, long max) {
            String text = values.get(name);
            if (text == null) {
                return -1;
            }
            Long number = Longs.tryParse(text);
            if (number == null || number < 0 || number > max) {
                throw bad("has the " + name + " " + BadInputException.quote(text)
                        + ", which is no whole number from 0 to " + max);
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

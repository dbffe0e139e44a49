/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.input;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import io.quorate.client.LogRecord;
import io.quorate.wire.text.JsonText;
import java.io.IOException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Makes a record of each JSON object. The object is the value. */
final class ObjectRecords implements RecordSource {
    private final JsonObjects objects;
    private final @Nullable KeyField field;
    private final Consumer<String> remarks;
    private long count;

    /** The path of an array of objects within the first object, if that may be only a wrapping. */
    private @Nullable String wrappedArray;

    /** @param remarks gets sentences that follow the file's name */
    ObjectRecords(JsonObjects objects, @Nullable KeyField field, Consumer<String> remarks) {
        this.objects = objects;
        this.field = field;
        this.remarks = remarks;
    }

    @Override
    public @Nullable InputRecord next() throws IOException {
        JsonObjects.Text object = objects.next();
        if (object == null) {
            if (count == 1 && wrappedArray != null) {
                remarks.accept("is one object, and so one record; " + arrayCure(wrappedArray));
            }
            return null;
        }
        Search search = object.parse((reader, text) -> {
            Search begun = new Search(text, object.line());
            begun.descend(reader, field == null ? null : field.name());
            return begun;
        });
        String key = search.key;
        wrappedArray = ++count == 1 && !objects.isInArray() && !search.found ? search.arrayOfObjects : null;
        if (field != null && !field.optional() && wrappedArray != null) {
            throw new BadInputException(
                    object.line(),
                    "has no value for the key field " + BadInputException.quote(field.name()),
                    arrayCure(wrappedArray) + "; --allow-missing-key appends the whole object without a key");
        }
        byte[] value = object.onOneLine().getBytes(UTF_8);
        return new InputRecord(
                field == null
                        ? LogRecord.of(value)
                        : field.record(key == null ? null : object.bytesOf(key), value, object.line()),
                object.line());
    }

    private static String arrayCure(String path) {
        return "--array " + BadInputException.quote(path) + " makes a record of each object in that field";
    }

    /** Reads all of an object, because Gson does not check the strings that it skips. */
    private static final class Search {
        private final JsonText text;
        private final long line;
        private boolean found;
        private @Nullable String key;

        /** The path of the first one. */
        private @Nullable String arrayOfObjects;

        Search(JsonText text, long line) {
            this.text = text;
            this.line = line;
        }

        /** @param path of the key within the next value; null if it is not there */
        void descend(JsonReader reader, @Nullable String path) throws IOException {
            switch (reader.peek()) {
                case BEGIN_OBJECT -> {
                    reader.beginObject();
                    while (reader.hasNext()) {
                        member(reader, reader.nextName(), path);
                    }
                    reader.endObject();
                }
                case BEGIN_ARRAY -> {
                    reader.beginArray();
                    if (arrayOfObjects == null && reader.peek() == JsonToken.BEGIN_OBJECT) {
                        // Gson writes it as $.data[0].
                        arrayOfObjects = reader.getPath().replaceAll("^\\$\\.|\\[.*", "");
                    }
                    for (int index = 0; reader.hasNext(); index++) {
                        member(reader, Integer.toString(index), path);
                    }
                    reader.endArray();
                }
                case STRING -> {
                    var _ = reader.nextString();
                }
                default -> reader.skipValue();
            }
        }

        /** A name may have dots of its own, as in many formats of logs. */
        private void member(JsonReader reader, String name, @Nullable String path) throws IOException {
            if (!name.equals(path)) {
                descend(reader, path != null && path.startsWith(name + ".") ? path.substring(name.length() + 1) : null);
                return;
            }
            if (found) {
                throw new BadInputException(line, "has the key field twice", "remove one of them");
            }
            found = true;
            switch (reader.peek()) {
                case STRING -> key = reader.nextString();
                case NUMBER -> {
                    reader.skipValue();
                    key = text.lastNumber();
                }
                case BOOLEAN -> key = Boolean.toString(reader.nextBoolean());
                case NULL -> reader.nextNull();
                default ->
                    throw new BadInputException(
                            line,
                            "has an object or array in the key field",
                            "name a field within it, as in --key-field customer.id or --key-field items.0");
            }
        }
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.output;

import com.google.gson.stream.JsonWriter;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Writes JSON on one line. Accepts maps with string keys, lists, strings, numbers, booleans and null. A double that is
 * not finite becomes null.
 */
public final class Json {
    private Json() {}

    /**
     * Creates an object with these members, in this order.
     *
     * @param namesAndValues name, value, name, value, ...
     */
    public static Map<String, Object> object(@Nullable Object... namesAndValues) {
        Map<String, Object> object = new LinkedHashMap<>();
        for (int i = 0; i < namesAndValues.length; i += 2) {
            object.put((String) namesAndValues[i], namesAndValues[i + 1]);
        }
        return object;
    }

    public static String write(@Nullable Object value) {
        StringWriter text = new StringWriter();
        try {
            write(new JsonWriter(text), value);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        // Gson leaves DEL, C1 and the controls of bidirectional text as they are.
        return EscapingOutput.escape(text.toString());
    }

    /** The class Gson could walk the value too, but it takes long to load, and would accept any type. */
    private static void write(JsonWriter json, @Nullable Object value) throws IOException {
        if (value == null || value instanceof Double number && !Double.isFinite(number)) {
            json.nullValue();
        } else if (value instanceof Map<?, ?> object) {
            json.beginObject();
            for (Map.Entry<?, ?> member : object.entrySet()) {
                write(json.name((String) member.getKey()), member.getValue());
            }
            json.endObject();
        } else if (value instanceof List<?> array) {
            json.beginArray();
            for (Object element : array) {
                write(json, element);
            }
            json.endArray();
        } else if (value instanceof Number || value instanceof Boolean) {
            json.jsonValue(value.toString());
        } else if (value instanceof CharSequence text) {
            json.value(text.toString());
        } else {
            throw new IllegalArgumentException("no JSON for " + value.getClass().getName());
        }
    }
}

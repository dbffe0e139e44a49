/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.http.json;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.Message;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads a request into a message, and throws {@link BadInputException} for anything that it would have to guess or
 * ignore. It follows the shape and builds no tree, so deep nesting fails at the first bracket too many.
 */
public final class JsonInput {
    /** Limits the elements of all lists together: three bytes of JSON can become an object on the heap. */
    public static final int MAX_ELEMENTS = 50_000;

    private static final Pattern PLACE = Pattern.compile("line (\\d+) column (\\d+)");

    private final JsonReader json;
    private int elements;

    private JsonInput(ByteString body) {
        json = new JsonReader(new InputStreamReader(body.newInput(), UTF_8));
        json.setStrictness(Strictness.STRICT);
    }

    /** Reads one JSON object. An empty body counts as an empty object. */
    public static void readBody(ByteString body, Shape shape, Message.Builder message) {
        if (body.isEmpty()) {
            return;
        }
        if (!body.isValidUtf8()) {
            throw new BadInputException("body", "is not UTF-8; convert it, or send bytes as valueBase64");
        }
        JsonInput input = new JsonInput(body);
        try {
            input.object(shape, message, "");
        } catch (IOException malformed) {
            throw new BadInputException(
                    "body",
                    "must be one valid JSON object; the mistake is near " + input.place() + ", at "
                            + BadInputException.quoted(input.json.getPath()));
        }
        try {
            input.expect(JsonToken.END_DOCUMENT, "body", "one object");
        } catch (IOException more) {
            throw new BadInputException(
                    "body",
                    "must be one valid JSON object, but goes on near " + input.place()
                            + "; send one object with each request");
        }
    }

    /** Gson tells its place only in its description. Its column is the one behind the last character read. */
    private String place() {
        Matcher place = PLACE.matcher(json.toString());
        return place.find()
                ? "line " + place.group(1) + ", column " + Math.max(1, Integer.parseInt(place.group(2)) - 1)
                : "its end";
    }

    /** Reads the parameters of a path or a query. A list is given by repeating its parameter. */
    public static void readParameters(
            List<Map.Entry<String, String>> parameters, Shape shape, Message.Builder message) {
        Map<Object, String> given = new HashMap<>();
        for (Map.Entry<String, String> parameter : parameters) {
            Shape.Field field = shape.field(parameter.getKey(), "");
            if (!field.proto().isRepeated()) {
                requireFirst(given, field, parameter.getKey());
            }
            field.put(message, Scalars.parse(field, parameter.getValue(), parameter.getKey()));
        }
    }

    /** Protobuf would silently keep the last of two values, or of two alternatives. */
    private static void requireFirst(Map<Object, String> given, Shape.Field field, String place) {
        OneofDescriptor choice = field.proto().getContainingOneof();
        String earlier = given.put(choice == null ? field.proto() : choice, place);
        if (earlier != null) {
            throw new BadInputException(
                    place,
                    (earlier.equals(place) ? "is given twice" : "conflicts with " + earlier) + "; give only one");
        }
    }

    private void object(Shape shape, Message.Builder message, String place) throws IOException {
        expect(JsonToken.BEGIN_OBJECT, place.isEmpty() ? "body" : place, "an object");
        String prefix = place.isEmpty() ? "" : place + ".";
        Map<Object, String> given = new HashMap<>();
        Set<Shape.Field> nulls = new HashSet<>();
        json.beginObject();
        while (json.hasNext()) {
            String name = json.nextName();
            Shape.Field field = shape.field(name, prefix);
            if (json.peek() == JsonToken.NULL) {
                json.nextNull();
                nulls.add(field);
                continue;
            }
            requireFirst(given, field, prefix + name);
            if (Shape.isMap(field.proto())) {
                map(field, message, prefix + name);
            } else if (field.proto().isRepeated()) {
                list(field, message, prefix + name);
            } else {
                field.put(message, value(field, message, prefix + name));
            }
        }
        json.endObject();
        for (Shape.Field field : nulls) {
            // Generated clients send a null value beside valueBase64.
            if (field.nullFlag() != null && !given.containsKey(field.proto())) {
                message.setField(field.nullFlag(), true);
            }
        }
    }

    private void list(Shape.Field field, Message.Builder message, String place) throws IOException {
        expect(JsonToken.BEGIN_ARRAY, place, "a list");
        json.beginArray();
        for (int index = 0; json.hasNext(); index++) {
            count(place);
            field.put(message, value(field, message, place + "[" + index + "]"));
        }
        json.endArray();
    }

    /** Reads a map of strings. A number or a truth value counts as its text, and null as the empty text. */
    private void map(Shape.Field field, Message.Builder message, String place) throws IOException {
        expect(JsonToken.BEGIN_OBJECT, place, "an object");
        Shape entry = Shape.of(field.proto().getMessageType());
        Shape.Field key = entry.field("key", "");
        Shape.Field value = entry.field("value", "");
        Set<String> names = new HashSet<>();
        json.beginObject();
        while (json.hasNext()) {
            count(place);
            String name = json.nextName();
            String inner = place + "." + name;
            if (!names.add(name)) {
                throw new BadInputException(inner, "is given twice; give only one");
            }
            Message.Builder pair = field.newValue(message);
            key.put(pair, Scalars.parse(key, name, inner));
            switch (json.peek()) {
                case NULL -> json.nextNull();
                case BOOLEAN -> value.put(pair, String.valueOf(json.nextBoolean()));
                case NUMBER -> value.put(pair, json.nextString());
                default -> value.put(pair, value(value, pair, inner));
            }
            field.put(message, pair.build());
        }
        json.endObject();
    }

    private void count(String place) {
        if (++elements > MAX_ELEMENTS) {
            throw new BadInputException(
                    place,
                    "exceeds the limit of " + MAX_ELEMENTS + " list elements in one request; send several requests");
        }
    }

    private Object value(Shape.Field field, Message.Builder message, String place) throws IOException {
        switch (field.proto().getJavaType()) {
            case MESSAGE -> {
                Message.Builder inner = field.newValue(message);
                object(Shape.of(field.proto().getMessageType()), inner, place);
                return inner.build();
            }
            case BOOLEAN -> {
                expect(JsonToken.BOOLEAN, place, "true or false");
                return json.nextBoolean();
            }
            case INT, LONG -> {
                if (json.peek() != JsonToken.NUMBER) {
                    expect(JsonToken.STRING, place, "a whole number");
                }
            }
            case BYTE_STRING -> expect(JsonToken.STRING, place, "a string; to store JSON, encode it as a string");
            default -> expect(JsonToken.STRING, place, "a string");
        }
        return Scalars.parse(field, json.nextString(), place);
    }

    private void expect(JsonToken token, String place, String expected) throws IOException {
        if (json.peek() != token) {
            throw new BadInputException(place, "must be " + expected);
        }
    }
}

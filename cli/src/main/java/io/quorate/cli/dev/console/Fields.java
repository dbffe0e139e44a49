/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.dev.console;

import static io.quorate.node.protocol.http.json.BadInputException.quoted;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.protobuf.ByteString;
import io.quorate.node.protocol.http.json.BadInputException;
import java.io.IOException;
import java.io.StringReader;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;

/** The body of a fault route: a JSON object of texts and numbers. */
record Fields(Map<String, String> values) {
    /** @throws BadInputException if the body has another form, or a field that is not known */
    static Fields of(ByteString body, List<String> known) {
        Map<String, String> values = new HashMap<>();
        try (JsonReader json = new JsonReader(new StringReader(body.toStringUtf8()))) {
            json.setStrictness(Strictness.STRICT);
            json.beginObject();
            while (json.hasNext()) {
                String name = json.nextName();
                if (!known.contains(name) || values.put(name, json.nextString()) != null) {
                    throw new BadInputException(
                            "body", "has the field " + quoted(name) + "; it may have each of " + known + " once");
                }
            }
            json.endObject();
            if (json.peek() == JsonToken.END_DOCUMENT) {
                return new Fields(values);
            }
        } catch (IOException | IllegalStateException malformed) {
            // Refused below.
        }
        throw new BadInputException("body", "must be one JSON object of texts and numbers, such as {}");
    }

    String text(String name, String otherwise) {
        return values.getOrDefault(name, otherwise);
    }

    OptionalInt number(String name, int min, int max) {
        String text = values.get(name);
        if (text == null) {
            return OptionalInt.empty();
        }
        long number = text.matches("[0-9]{1,10}") ? Long.parseLong(text) : -1;
        if (number < min || number > max) {
            throw new BadInputException(
                    name, "must be a whole number from " + min + " to " + max + ", not " + quoted(text));
        }
        return OptionalInt.of((int) number);
    }
}

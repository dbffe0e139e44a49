/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.http.json;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.gson.stream.MalformedJsonException;
import io.quorate.wire.text.JsonText;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("The strict reader of a JSON text")
class StrictJsonTest {
    private static final String HALF = String.valueOf((char) 0xdcff);

    @Test
    @DisplayName("hands over half of a surrogate pair in names and values, wherever Gson's buffer ends")
    void halves() throws IOException {
        for (int length = 0; length < 2100; length++) {
            String text = "x".repeat(length);

            assertEquals(
                    List.of(text + HALF, HALF + "\"" + text + "\\", "", HALF),
                    strings("{\"" + text + "\\udcff\":\"" + HALF + "\\\"" + text + "\\\\\",\"\":\"\\udcff\"}"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"\"\\udcff\t\"", "\"\\udcff\\'\"", "\"\\udc\"", "\"\t\"", "TRUE", "'a'"})
    @DisplayName("stays strict within and behind a string with such a half")
    void strict(String value) {
        assertThrows(MalformedJsonException.class, () -> strings("{\"\\udcff\":" + value + "}"));
    }

    private static List<String> strings(String object) throws IOException {
        JsonReader reader = StrictJson.readerOf(new JsonText(object));
        List<String> strings = new ArrayList<>();
        reader.beginObject();
        while (reader.hasNext()) {
            strings.add(reader.nextName());
            strings.add(
                    reader.peek() == JsonToken.BOOLEAN ? String.valueOf(reader.nextBoolean()) : reader.nextString());
        }
        return strings;
    }
}

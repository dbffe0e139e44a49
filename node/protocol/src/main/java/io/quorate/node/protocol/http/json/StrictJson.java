/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.http.json;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import io.quorate.wire.text.JsonText;

/**
 * Makes strict readers that hand over half of a surrogate pair, which Gson refuses at the end of its string. Callers keep
 * bytes in such halves, or refuse them in their own words.
 */
public final class StrictJson {
    private StrictJson() {}

    /** Returns a reader for the next value. It replaces the last reader of that text. */
    public static JsonReader readerOf(JsonText text) {
        JsonReader reader = new JsonReader(text);
        reader.setStrictness(Strictness.STRICT);
        text.onRead(
                endsSurrogates -> reader.setStrictness(endsSurrogates ? Strictness.LEGACY_STRICT : Strictness.STRICT));
        return reader;
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.output;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Shows the bytes of records: as text if they are UTF-8, else in base64. */
public final class TextBytes {
    private TextBytes() {}

    /** Adds the bytes to a JSON object: under {@code name} if they are UTF-8, else under {@code nameBase64}. */
    public static void put(Map<String, Object> object, String name, byte @Nullable [] bytes) {
        if (bytes == null) {
            object.put(name, null);
            return;
        }
        Optional<String> text = decode(bytes);
        if (text.isPresent()) {
            object.put(name, text.get());
        } else {
            object.put(name + "Base64", Base64.getEncoder().encodeToString(bytes));
        }
    }

    /** The bytes as a JSON string, which has no control characters; or as {@code base64:...}. */
    public static String quoted(byte @Nullable [] bytes) {
        if (bytes == null) {
            return "null";
        }
        return decode(bytes)
                .map(Json::write)
                .orElseGet(() -> "base64:" + Base64.getEncoder().encodeToString(bytes));
    }

    /** The bytes as text with escapes for its control characters; or as {@code base64:...}. */
    public static String unquoted(byte[] bytes) {
        return decode(bytes).map(TextBytes::escaped).orElseGet(() -> quoted(bytes));
    }

    /** The text with escapes for its control characters, for output that does not pass a {@link Terminal}. */
    public static String escaped(String text) {
        return EscapingOutput.escape(text);
    }

    /** The text without the characters that would control a terminal. */
    public static String printable(String text) {
        return text.replaceAll("\\p{Cc}", "?");
    }

    private static Optional<String> decode(byte[] bytes) {
        try {
            return Optional.of(StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString());
        } catch (CharacterCodingException e) {
            return Optional.empty();
        }
    }
}

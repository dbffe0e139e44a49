/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.codec;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.CharConversionException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;

/** Converts text without loss, or refuses. The conversions of {@link String} alone would replace what is malformed. */
enum Utf8Codec implements Codec<String> {
    INSTANCE;

    private static final char REPLACEMENT = 0xFFFD;

    @Override
    public byte[] encode(String text) throws CharConversionException {
        int index = 0;
        while (index < text.length()) {
            int codePoint = text.codePointAt(index);
            if (codePoint >= Character.MIN_SURROGATE && codePoint <= Character.MAX_SURROGATE) {
                throw new CharConversionException("the text has half of a surrogate pair at index " + index);
            }
            index += Character.charCount(codePoint);
        }
        return text.getBytes(UTF_8);
    }

    @Override
    public String decode(byte[] bytes) throws CharConversionException {
        String text = new String(bytes, UTF_8);
        // Only text with this character can stem from malformed bytes, so other text needs no second pass.
        if (text.indexOf(REPLACEMENT) >= 0) {
            ByteBuffer input = ByteBuffer.wrap(bytes);
            try {
                return UTF_8.newDecoder().decode(input).toString();
            } catch (CharacterCodingException malformed) {
                throw new CharConversionException("the bytes from position " + input.position() + " on are not UTF-8");
            }
        }
        return text;
    }
}

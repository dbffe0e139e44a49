/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.data;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.cli.output.TextBytes;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The ways to type bytes as an argument. */
public final class TypedBytes {
    private static final Pattern TYPED_ESCAPE = Pattern.compile("\\\\(t|0|\\\\|x[0-9A-Fa-f]{2})");

    /** A terminal shows these, and leaves a backslash as it is. */
    private static final Pattern SHOWN_ESCAPE = Pattern.compile("\\\\(x[0-9a-f]{2}|u[0-9a-f]{4})");

    private static final Pattern HEX = Pattern.compile("hex:(?: ?[0-9A-Fa-f]{2})++");

    private TypedBytes() {}

    /** {@code \t}, {@code \0}, {@code \\} and {@code \xHH} stand for bytes that are hard to type in a shell. */
    static byte[] unescaped(String text) {
        return unescaped(text, TYPED_ESCAPE);
    }

    /**
     * All that a key or the value of a header may mean: the text itself, and the bytes that are printed so. A key that
     * really has quotes or backslashes must be found too, so no reading replaces another.
     */
    public static Set<ByteBuffer> readings(String text) {
        Set<ByteBuffer> all = new HashSet<>();
        all.add(ByteBuffer.wrap(text.getBytes(UTF_8)));
        all.add(ByteBuffer.wrap(unescaped(text, TYPED_ESCAPE)));
        all.add(ByteBuffer.wrap(unescaped(text, SHOWN_ESCAPE)));
        TextBytes.fromQuoted(text).map(ByteBuffer::wrap).ifPresent(all::add);
        if (HEX.matcher(text).matches()) {
            all.add(ByteBuffer.wrap(HexFormat.of().parseHex(text.replaceAll("hex:| ", ""))));
        }
        return all;
    }

    private static byte[] unescaped(String text, Pattern escapes) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        Matcher escape = escapes.matcher(text);
        int from = 0;
        while (escape.find()) {
            bytes.writeBytes(text.substring(from, escape.start()).getBytes(UTF_8));
            bytes.writeBytes(bytesOf(escape.group(1)));
            from = escape.end();
        }
        bytes.writeBytes(text.substring(from).getBytes(UTF_8));
        return bytes.toByteArray();
    }

    private static byte[] bytesOf(String escaped) {
        return switch (escaped.charAt(0)) {
            case 't' -> new byte[] {'\t'};
            case '0' -> new byte[] {0};
            case 'x' -> HexFormat.of().parseHex(escaped.substring(1));
            case 'u' ->
                String.valueOf((char) HexFormat.fromHexDigits(escaped.substring(1)))
                        .getBytes(UTF_8);
            default -> new byte[] {'\\'};
        };
    }
}

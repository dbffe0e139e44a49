/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire.text;

import java.text.Normalizer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;

/**
 * A character that a reader cannot see, or takes for one of ASCII. A copy from a web page or a word processor brings such
 * characters into files, and an editor then shows no fault.
 *
 * @param line   from 1
 * @param column from 1
 */
public record OddCharacter(int codePoint, int line, int column) {
    /** Joiners, fillers and the empty pattern of Braille. Unicode counts them as marks, letters or symbols. */
    private static final String BLANKS = "\u034F\u115F\u1160\u17B4\u17B5\u180B\u180C\u180D\u2800\u3164\uFFA0";

    /** Signs that resemble {@code - : / ' " .} and {@code ,} without being a dash, a quote or a variant of them. */
    private static final String SIGNS =
            "\u2212\u2022\u2043\u2236\uA789\u0589\u02D0\u2044\u2215\u2032\u2033\u201A\u201E\u00B4\u02BC\u3002\u3001";

    /** Returns the odd characters of a text, in their order. Letters of other scripts are odd only within a Latin word. */
    public static List<OddCharacter> in(String text) {
        List<OddCharacter> found = new ArrayList<>();
        int line = 0;
        for (String content : text.lines().toList()) {
            line++;
            for (int at = 0, column = 1; at < content.length(); column++) {
                int character = content.codePointAt(at);
                if (isInvisible(character) || (character > '~' && looksPlain(content, at))) {
                    found.add(new OddCharacter(character, line, column));
                }
                at += Character.charCount(character);
            }
        }
        return found;
    }

    /** Returns the character at this index, with its place. */
    public static OddCharacter at(String text, int index) {
        List<String> lines = (text.substring(0, index) + '.').lines().toList();
        String last = lines.get(lines.size() - 1);
        return new OddCharacter(text.codePointAt(index), lines.size(), last.codePointCount(0, last.length()));
    }

    /** Names the first invisible character of a secret. That tells nothing that its owner has typed. */
    public static Optional<String> invisibleIn(String secret) {
        return in(secret).stream().filter(OddCharacter::isInvisible).findFirst().map(OddCharacter::name);
    }

    /** Returns the text as a reader sees it: each kind of space is a plain one, and other invisible characters are gone. */
    public static String visible(String text) {
        StringBuilder seen = new StringBuilder(text.length());
        text.codePoints().forEach(character -> {
            if (!isInvisible(character)) {
                seen.appendCodePoint(character);
            } else if (Character.getType(character) == Character.SPACE_SEPARATOR) {
                seen.append(' ');
            }
        });
        return seen.toString();
    }

    public boolean isInvisible() {
        return isInvisible(codePoint);
    }

    /** For example "U+00A0 (no-break space)". */
    public String name() {
        String name = Objects.requireNonNullElse(Character.getName(codePoint), "unassigned");
        return String.format(Locale.ROOT, "U+%04X (%s)", codePoint, name.toLowerCase(Locale.ROOT));
    }

    /** The name and the place. */
    @Override
    public String toString() {
        return name() + " in line " + line + ", column " + column;
    }

    private static boolean isInvisible(int character) {
        if (character <= '~') {
            return character < ' ' && "\t\r\n".indexOf(character) < 0;
        }
        Character.UnicodeBlock block = Character.UnicodeBlock.of(character);
        return switch (Character.getType(character)) {
            case Character.CONTROL,
                    Character.FORMAT,
                    Character.SPACE_SEPARATOR,
                    Character.LINE_SEPARATOR,
                    Character.PARAGRAPH_SEPARATOR -> true;
            default ->
                BLANKS.indexOf(character) >= 0
                        || Character.UnicodeBlock.VARIATION_SELECTORS.equals(block)
                        || Character.UnicodeBlock.VARIATION_SELECTORS_SUPPLEMENT.equals(block);
        };
    }

    private static boolean looksPlain(String text, int at) {
        int character = text.codePointAt(at);
        return switch (Character.getType(character)) {
            case Character.DASH_PUNCTUATION, Character.INITIAL_QUOTE_PUNCTUATION, Character.FINAL_QUOTE_PUNCTUATION ->
                true;
            default ->
                SIGNS.indexOf(character) >= 0
                        || isVariantOfAscii(character)
                        || (resemblesLatin(character) && (isAsciiLetter(text, at - 1) || isAsciiLetter(text, at + 1)));
        };
    }

    /** Full-width forms, ligatures and the letters of mathematics. */
    private static boolean isVariantOfAscii(int character) {
        return Normalizer.normalize(Character.toString(character), Normalizer.Form.NFKC)
                .chars()
                .allMatch(part -> part <= '~');
    }

    private static boolean resemblesLatin(int character) {
        Character.UnicodeScript script = Character.UnicodeScript.of(character);
        return script == Character.UnicodeScript.CYRILLIC || script == Character.UnicodeScript.GREEK;
    }

    private static boolean isAsciiLetter(String text, int at) {
        return at >= 0 && at < text.length() && text.charAt(at) <= 'z' && Character.isLetter(text.charAt(at));
    }
}

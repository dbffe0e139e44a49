/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.manual.reference;

import static java.util.stream.Collectors.joining;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Writes CommonMark with tables. */
final class Markdown {
    private static final String PAGE = "docs/([a-z/-]+\\.md(?:#[a-z0-9-]+)?)";

    private static final String OPTION = "--[a-z][a-z-]*|-[a-zA-Z]\\b";
    private static final String VARIABLE = "\\$\\w+";
    private static final String CHARACTER_CLASS = "\\[A-Z[^]]*]";

    /** A word with an underscore or a dot, such as a key or a file, perhaps with a value. */
    private static final String IDENTIFIER = "[A-Za-z]\\w*(?:[_.][A-Za-z]\\w*)++(?:=\\w+)?(?![\\w/-])";

    private static final String NAME =
            "(?<![\\w/.$'\"-])(?:" + String.join("|", OPTION, VARIABLE, CHARACTER_CLASS, IDENTIFIER) + ")";

    /** Code, a page (group 1), a name (2), or a sign that Markdown would read (3). */
    private static final Pattern PART = Pattern.compile("`[^`]+`|" + PAGE + "|(" + NAME + ")|([\\\\*_<\\[`~&])");

    private Markdown() {}

    static String code(Object text) {
        return text.toString().isEmpty() ? "" : "`" + text + "`";
    }

    static String codes(Stream<String> names) {
        return names.map(Markdown::code).collect(joining(", "));
    }

    /** Turns a help text or a comment into one line. Names become code, and paths of the manual become links. */
    static String ofPlain(String text) {
        return PART.matcher(text.strip().replaceAll("\\s+", " ")).replaceAll(part -> {
            String written = part.group();
            if (part.group(1) != null) {
                written = link(part.group(1).replaceAll(".*/|#.*", ""), part.group(1));
            } else if (part.group(2) != null) {
                written = code(written);
            } else if (part.group(3) != null) {
                written = "\\" + written;
            }
            return Matcher.quoteReplacement(written);
        });
    }

    /** @param page a path below {@code docs} */
    static String link(String text, String page) {
        return "[" + text + "](" + ("../" + page).replace("../reference/", "") + ")";
    }

    static String table(List<String> head, Stream<List<String>> rows) {
        return Stream.concat(Stream.of(row(head), "|---".repeat(head.size()) + "|"), rows.map(Markdown::row))
                .collect(joining("\n"));
    }

    private static String row(List<String> cells) {
        return cells.stream()
                .map(cell -> cell.isEmpty() ? " " : " " + cell.replace("|", "\\|") + " ")
                .collect(joining("|", "|", "|"));
    }
}

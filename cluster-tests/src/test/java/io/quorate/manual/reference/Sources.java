/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.manual.reference;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;

/** Reads the files of the source tree. */
final class Sources {
    /** Tests run in the directory of their module. */
    static final Path ROOT = Path.of("..");

    private static final Pattern CONSTANT =
            Pattern.compile("(?s)/\\*\\*((?:(?!\\*/).)*)\\*/\\s*(?:public static final int )?([A-Z_]+)\\s*[=,;}]");

    private Sources() {}

    static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the Javadoc of each constant in the file of a class, as Markdown. Constants without one are absent. */
    static Map<String, String> javadocOfConstants(String module, Class<?> type) {
        String file = module + "/src/main/java/" + type.getNestHost().getName().replace('.', '/') + ".java";
        Map<String, String> comments = new LinkedHashMap<>();
        CONSTANT.matcher(read(ROOT.resolve(file))).results().forEach(constant -> {
            String text =
                    constant.group(1).replaceAll("\n *\\*", " ").replaceAll("\\{@(?:code|link)\\s+#?([^}]+)}", "`$1`");
            comments.put(constant.group(2), Markdown.ofPlain(text));
        });
        return comments;
    }
}

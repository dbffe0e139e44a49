/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.manual;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A block of code in a page.
 *
 * @param line     the line of the page in which the block begins, from 1
 * @param language the language that the page names; may be empty
 * @param notRun   the reason not to run the block, from an HTML comment above it
 */
public record CodeBlock(int line, String language, String text, Optional<String> notRun) {
    private static final Pattern FENCE = Pattern.compile("^```(\\w*)\\s*$");
    private static final Pattern NOT_RUN = Pattern.compile("^<!-- not run: (\\S.*\\S) -->$");

    public static List<CodeBlock> of(Path page) {
        List<CodeBlock> blocks = new ArrayList<>();
        List<String> lines = Pages.lines(page);
        Optional<String> reason = Optional.empty();
        for (int i = 0; i < lines.size(); i++) {
            Matcher fence = FENCE.matcher(lines.get(i));
            Matcher notRun = NOT_RUN.matcher(lines.get(i));
            if (fence.matches()) {
                int begin = i + 1;
                do {
                    i++;
                } while (!lines.get(i).equals("```"));
                blocks.add(new CodeBlock(
                        begin, fence.group(1), String.join("\n", lines.subList(begin, i)) + "\n", reason));
            }
            reason = notRun.matches() ? Optional.of(notRun.group(1)) : Optional.empty();
        }
        return blocks;
    }
}

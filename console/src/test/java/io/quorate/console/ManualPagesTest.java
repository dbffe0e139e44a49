/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("The manual in the console")
class ManualPagesTest {
    private static final Pattern LINK = Pattern.compile("href=\"([^\":#]*)(?:#([^\"]*))?\"");

    private static String render(String markdown) {
        return ManualPages.render(Path.of("docs/guides/tls.md"), "# A page\n\n" + markdown, "1.2.3");
    }

    @Test
    @DisplayName("has the page and the heading of each link to a page")
    void links(@TempDir Path folder) throws IOException {
        ManualPages.main(new String[] {"..", folder.toString(), "1.2.3"});
        List<String> dead = new ArrayList<>();
        int checked = 0;

        try (Stream<Path> files = Files.walk(folder)) {
            for (Path page :
                    files.filter(file -> file.toString().endsWith(".md")).toList()) {
                for (MatchResult link :
                        LINK.matcher(Files.readString(page)).results().toList()) {
                    Path target = link.group(1).isEmpty() ? page : page.resolveSibling(link.group(1));
                    if (target.toString().endsWith(".md")) {
                        String html = Files.readString(target);
                        if (link.group(2) != null && !html.contains(" id=\"" + link.group(2) + "\"")) {
                            dead.add(folder.relativize(page) + ": " + link.group());
                        }
                        checked++;
                    }
                }
            }
        }

        assertEquals(List.of(), dead);
        assertTrue(checked > 100, "looked for links in the wrong place");
    }

    @Test
    @DisplayName("names a file of the source tree instead of linking to it")
    void sourceFiles() {
        String html = render("[the values](../../deploy/values.yaml)");

        assertTrue(html.contains("<a title=\"deploy/values.yaml in the source tree\">the values</a>"), html);
    }

    @Test
    @DisplayName("leaves out comments, and shows other markup as text")
    void markup() {
        String html = render("<!-- not run: a reason -->\n```sh\nls\n```\n\nThe file <name>.log");

        assertFalse(html.contains("not run"), html);
        assertTrue(html.contains("<code class=\"language-sh\">ls"), html);
        assertTrue(html.contains("The file &lt;name&gt;.log"), html);
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The pages about the examples")
class StatedLinesTest {
    /** A link to a file, and its number of lines. */
    private static final Pattern STATED = Pattern.compile("]\\(([^)]+)\\) (\\d+)");

    private static final Pattern NO_CODE = Pattern.compile("\\s*((//|/?\\*|#|\"\"\").*)?");

    @Test
    @DisplayName("state the lines of code that each file has")
    void lines() throws IOException {
        List<MatchResult> stated =
                STATED.matcher(Files.readString(Path.of("README.md"))).results().toList();

        assertFalse(stated.isEmpty());
        for (MatchResult file : stated) {
            long counted = Files.readAllLines(Path.of(file.group(1))).stream()
                    .filter(NO_CODE.asMatchPredicate().negate())
                    .count();
            assertEquals(counted, Long.parseLong(file.group(2)), file.group(1));
        }
    }

    @Test
    @DisplayName("quote the writer that is tested")
    void quoted() throws IOException {
        String quoted =
                Files.readString(Path.of("../docs/guides/other-clients.md")).split("```(js)?\\R")[1];

        assertTrue(Files.readString(Path.of("node/write.js")).contains(quoted), quoted);
    }
}

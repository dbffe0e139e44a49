/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.examples;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The pages about the examples")
class QuotedWriterTest {
    @Test
    @DisplayName("quote the writer that is tested")
    void quoted() throws IOException {
        String quoted =
                Files.readString(Path.of("../docs/guides/other-clients.md")).split("```(js)?\\R")[1];

        assertTrue(Files.readString(Path.of("node/write.js")).contains(quoted), quoted);
    }
}

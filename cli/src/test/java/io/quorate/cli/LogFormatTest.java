/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.CliUnderTest.Ran;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("A server with an unknown QUORATE_LOG_FORMAT")
class LogFormatTest {
    @Test
    @DisplayName("is refused with the value and the formats that there are")
    void unknown(@TempDir Path directory) {
        Ran ran = new CliUnderTest(directory, Map.of("QUORATE_LOG_FORMAT", "xml")).run("server", "--check");

        assertEquals(2, ran.exitCode(), ran::toString);
        assertTrue(ran.err().contains("QUORATE_LOG_FORMAT must be text or json; was \"xml\""), ran::toString);
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.dev.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The command that the console shows for a fault")
class FaultRoutesTest {
    @Test
    @DisplayName("names the directory of the cluster, unless that is the default")
    void directory() {
        Optional<Path> other = Optional.of(Path.of("/my data"));

        assertEquals("quorate dev heal", FaultRoutes.command("heal", "", Optional.empty()));
        assertEquals("quorate dev heal --dir '/my data'", FaultRoutes.command("heal", "", other));
        assertEquals("quorate dev pause 2 --dir '/my data'", FaultRoutes.command("pause", "2", other));
        assertEquals(
                "quorate dev kill leader --dir '/my data' -- -dash/0",
                FaultRoutes.command("kill leader", "-dash/0", other));
    }
}

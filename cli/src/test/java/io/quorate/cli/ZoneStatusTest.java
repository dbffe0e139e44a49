/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.CliUnderTest.Ran;
import io.quorate.node.server.QuorateServer;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("The status of a cluster with zones")
@Timeout(300)
class ZoneStatusTest {
    @Test
    @DisplayName("shows the configured zone, and warns of what its loss would stop without failing")
    void oneZone(@TempDir Path directory) throws InterruptedException {
        try (QuorateServer server = OneNode.start(directory, Map.of("QUORATE_NODE_ZONE", "eu-1a"))) {
            CliUnderTest cli = new CliUnderTest(directory, Map.of("QUORATE_BOOTSTRAP", server.clientAddress()));

            Ran table = cli.run("cluster", "status");
            String json = cli.run("cluster", "status", "-o", "json").out();

            assertEquals(0, table.exitCode(), table::toString);
            assertTrue(table.out().contains("\teu-1a\n"), table::toString);
            assertTrue(
                    table.toString().contains("warning: the loss of zone eu-1a would stop the registry; add or move"),
                    table::toString);
            assertTrue(
                    json.contains("\"zones\":[{\"name\":\"eu-1a\",\"nodeIds\":[1],\"neededBy\":1,"
                            + "\"neededByNames\":[\"metadata\"]}],\"anyZoneMayFail\":false"),
                    json);
        }
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.CliUnderTest.Ran;
import io.quorate.logstore.Journal;
import io.quorate.logstore.LogStoreConfig;
import io.quorate.logstore.WriteBuffer;
import io.quorate.logstore.io.NioDisk;
import io.quorate.node.server.QuorateServer;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("sockets")
@DisplayName("The status of a node that has set a log aside")
class SetAsideWarningTest {
    @Test
    @DisplayName("has a command that prints the records of that log while the node runs")
    void dump(@TempDir Path directory) throws Exception {
        Path home = directory.resolve("my cluster");
        Callable<QuorateServer> node = OneNode.restartable(home);
        CliUnderTest cli;
        try (QuorateServer server = node.call()) {
            cli = new CliUnderTest(directory, Map.of("QUORATE_BOOTSTRAP", server.clientAddress()));
            assertEquals(0, cli.run("topic", "create", "orders").exitCode());
            assertEquals(
                    0, cli.withInput("the only copy\n").run("append", "orders").exitCode());
        }
        try (Journal journal = Journal.open(
                new NioDisk(), home.resolve("node-1"), LogStoreConfig.DEFAULT, Runnable::run, new WriteBuffer(4096))) {
            journal.setAside(1);
        }

        try (QuorateServer server = node.call()) {
            String status = cli.run("cluster", "status").out();
            assertTrue(status.contains("warning: node 1: keeps "), status);

            Ran dump = cli.follow(status.substring(status.indexOf("warning: node 1: keeps ")));

            assertEquals(0, dump.exitCode(), dump::toString);
            assertTrue(dump.out().contains("the only copy"), dump::toString);
        }
    }
}

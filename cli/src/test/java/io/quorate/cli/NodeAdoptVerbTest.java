/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.CliUnderTest.Ran;
import io.quorate.internal.v1.StoredLife;
import io.quorate.logstore.DataDirectory;
import io.quorate.logstore.io.NioDisk;
import io.quorate.node.cluster.admission.KnownPeers;
import io.quorate.node.cluster.admission.KnownPeersFile;
import io.quorate.node.cluster.admission.LifeFile;
import io.quorate.raft.log.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("quorate node adopt")
class NodeAdoptVerbTest {
    @TempDir
    Path directory;

    private CliUnderTest cli;

    @BeforeEach
    void write() {
        cli = new CliUnderTest(directory, Map.of());
        try (DataDirectory data = open()) {
            data.stamps().begin(() -> 5);
            data.stamps().outdate();
        }
    }

    private DataDirectory open() {
        return DataDirectory.open(new NioDisk(), directory.resolve("node"), "demo", 2, 0xabc);
    }

    @Test
    @DisplayName("accepts an outdated directory, and names its owner")
    void adopts() {
        Ran ran = cli.run("node", "adopt", "node");

        assertEquals(0, ran.exitCode(), ran.toString());
        assertTrue(ran.out().contains("node 2 of cluster 'demo'"), ran.out());
        try (DataDirectory data = open()) {
            assertFalse(data.stamps().isOutdated());
        }
    }

    @Test
    @DisplayName("refuses the directory of a running node")
    void inUse() {
        try (DataDirectory running = open()) {
            assertEquals(5, cli.run("node", "adopt", "node").exitCode());
            assertTrue(running.stamps().isOutdated());
        }
    }

    @Test
    @DisplayName("quotes a path with a space in the command that it advises")
    void quotes() {
        try (DataDirectory running = DataDirectory.open(new NioDisk(), directory.resolve("my node"), "demo", 2, 1)) {
            String said = cli.run("node", "adopt", "my node").err();

            assertTrue(said.contains("quorate log verify '" + running.root() + "'"), said);
        }
    }

    @Test
    @DisplayName("refuses a directory from before a recovery, and says what to do instead")
    void superseded() {
        Path node = directory.resolve("node");
        new KnownPeersFile(new NioDisk(), node)
                .write(new KnownPeers(OptionalInt.of(0), List.of(new NodeId(2)), new TreeMap<>()));
        new LifeFile(new NioDisk(), node)
                .write(StoredLife.newBuilder().setSupersededBy(1).build());

        Ran ran = cli.run("node", "adopt", "node");

        assertEquals(5, ran.exitCode(), ran.toString());
        assertTrue(ran.err().contains("`quorate node readmit 2`"), ran.err());
    }

    @Test
    @DisplayName("refuses other directories")
    void elsewhere() throws IOException {
        Files.createDirectory(directory.resolve("empty"));

        assertEquals(4, cli.run("node", "adopt", "empty").exitCode());
        assertEquals(4, cli.run("node", "adopt", "missing").exitCode());
    }
}

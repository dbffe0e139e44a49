/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.CliUnderTest.Ran;
import io.quorate.logstore.DataDirectory;
import io.quorate.logstore.LogStore;
import io.quorate.logstore.LogStoreConfig;
import io.quorate.logstore.StoreIdentity;
import io.quorate.logstore.WriteBuffer;
import io.quorate.logstore.io.NioDisk;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.HardState;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.Payload;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("quorate recover")
class RecoverVerbTest {
    @TempDir
    Path directory;

    private CliUnderTest cli;

    /** Leaves the directory of a cluster of one node. */
    @BeforeEach
    void write() {
        cli = new CliUnderTest(directory, Map.of());
        try (DataDirectory data = open();
                LogStore registry = LogStore.open(
                        new NioDisk(),
                        data.groupDirectory(0),
                        new StoreIdentity("demo", 1, 0),
                        LogStoreConfig.DEFAULT.asOneOf(1),
                        task -> {},
                        new WriteBuffer(4096))) {
            registry.putHardState(new HardState(1, Optional.empty()));
            registry.append(List.of(new LogEntry(new EntryId(1, 1), EntryType.NO_OP, 0, 0, 0, Payload.EMPTY)));
            registry.force();
        }
    }

    private DataDirectory open() {
        return DataDirectory.open(new NioDisk(), directory.resolve("node"), "demo", 1, 0xabc);
    }

    private static void assertSays(int exitCode, String words, Ran ran) {
        assertEquals(exitCode, ran.exitCode(), ran.toString());
        assertTrue(ran.toString().contains(words), ran.toString());
    }

    @Test
    @DisplayName("applies a plan only with --accept-loss, and only once")
    void operatorsWord() throws IOException {
        Files.writeString(
                directory.resolve("report"),
                cli.run("recover", "inspect", "node").out());
        Files.writeString(
                directory.resolve("plan"), cli.run("recover", "plan", "report").out());

        assertSays(5, "registry: may lack", cli.run("recover", "apply", "node", "--plan", "plan"));
        assertSays(0, "node 1 is recovered", cli.run("recover", "apply", "node", "--plan", "plan", "--accept-loss"));
        assertSays(0, "recovered already", cli.run("recover", "apply", "node", "--plan", "plan", "--accept-loss"));
    }

    @Test
    @DisplayName("refuses a choice of logs for a partition that has none")
    void mistypedPartition() throws IOException {
        Files.writeString(
                directory.resolve("report"),
                cli.run("recover", "inspect", "node").out());

        assertSays(2, "no choice of logs for order/0", cli.run("recover", "plan", "--keep-longer=order/0", "report"));
    }

    @Test
    @DisplayName("refuses a running node, another directory, and input that is no report")
    void refusals() throws IOException {
        Files.writeString(directory.resolve("notes"), "node 1 is fine\n");

        assertSays(4, "not a node's data directory", cli.run("recover", "inspect", "."));
        assertSays(4, "not a node's data directory", cli.run("recover", "inspect", "node/groups/0"));
        assertSays(5, "has no report", cli.run("recover", "plan", "notes"));
        assertSays(1, "missing", cli.run("recover", "plan", "missing"));
        assertSays(
                2, "both name a/0", cli.run("recover", "plan", "--keep-intact=a/0", "--keep-longer=b/1,a/0", "notes"));
        assertSays(2, "with commas", cli.run("recover", "plan", "--gone", "2", "3", "notes"));
        assertSays(2, "with commas", cli.run("recover", "plan", "--gone", "2,", "3", "notes"));
        assertSays(5, "no recovery is unfinished", cli.run("recover", "apply", "node"));
        try (DataDirectory running = open()) {
            assertSays(
                    5,
                    "must be stopped",
                    cli.run("recover", "inspect", running.root().toString()));
            Ran refused = cli.run("recover", "apply", "node");
            assertSays(5, "a node is running", refused);
            assertFalse(refused.err().contains("a copy"), refused.err());
        }
    }
}

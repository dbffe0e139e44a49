/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.Compression;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs one node with the shipped limits for heap and direct memory. */
@DisplayName("Thousands of readers that pause")
@Timeout(value = 300, unit = TimeUnit.SECONDS)
@Tag("scenarios")
class PausedReadersLiveTest {
    private static final Logger LOG = LoggerFactory.getLogger(PausedReadersLiveTest.class);

    private static final int READERS = 2_000;
    private static final int RECORDS = 48 << 10;
    private static final int RECORD_BYTES = 1 << 10;
    private static final Duration LIMIT = Duration.ofSeconds(60);

    /** The bound in docs/guides/operations.md: heap, direct memory, and the JVM's own memory. */
    private static final long MOST_RESIDENT_MIB = 384 + 384 + 192;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @Test
    @DisplayName("neither crash a node nor block other clients, and get records or a reason when they resume")
    void pausedReaders() throws Exception {
        try (LiveCluster cluster = LiveCluster.startAsShipped(directory, 1, Map.of());
                QuorateClient client = cluster.connect()) {
            client.admin().createTopic("backlog", 1, 1);
            client.admin().createTopic("orders", 1, 1);
            fill(client, "backlog");
            LiveCluster.Node node = cluster.node(1);
            try (PausingReaders readers = new PausingReaders(node.clientAddress(), "backlog", List.of(0), READERS);
                    NumberedLoad load = NumberedLoad.inSteps(client, "orders", 0)) {
                load.awaitProgress("beside the paused readers", 20_000);
                assertEquals(RECORDS, count(client, "backlog"), "records that another reader got");
                load.awaitProgress("later", 20_000);

                readers.goOn(Set.of(PausingReaders.OVERLOADED), LIMIT);
                load.finish();
                load.verify(0);
            }
            assertTrue(node.process().isAlive(), "the node has ended" + cluster.logs());
            long resident = mostResidentMib(node.process());
            LOG.info("{} paused readers: the node had {} MiB at most", READERS, resident);
            assertTrue(resident <= MOST_RESIDENT_MIB, "resident memory reached " + resident + " MiB");
        }
    }

    private static void fill(QuorateClient client, String topic) {
        try (Producer producer = client.producer(topic, ProducerConfig.DEFAULT.withCompression(Compression.NONE))) {
            for (int i = 0; i < RECORDS; i++) {
                producer.send(LogRecord.of(new byte[RECORD_BYTES]));
            }
            producer.flush();
        }
    }

    private static long count(QuorateClient client, String topic) {
        long records = 0;
        try (Reader reader = client.reader(topic, 0, ReaderConfig.fromStart())) {
            while (!reader.isFinished()) {
                records += reader.poll(LIMIT).size();
            }
        }
        return records;
    }

    /** The most memory that the process has ever had, in MiB. */
    private static long mostResidentMib(QuorateProcess process) throws IOException {
        return Files.readAllLines(Path.of("/proc/" + process.pid() + "/status")).stream()
                .filter(line -> line.startsWith("VmHWM:"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) / 1024)
                .findFirst()
                .orElseThrow();
    }
}

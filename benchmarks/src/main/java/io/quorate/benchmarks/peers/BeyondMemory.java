/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.peers;

import io.quorate.client.measure.Source;
import java.util.Map;
import java.util.concurrent.ExecutionException;

/** Writes more records than the memory of a node holds, and then reads them. So no page cache can stand in for the disk. */
final class BeyondMemory {
    /** 4 GiB. */
    private static final int RECORDS = 4 << 20;

    private static final double MEBIBYTES = (double) RECORDS * Load.RECORD_BYTES / (1 << 20);

    private BeyondMemory() {}

    /** Takes one turn on the client's new topic, and deletes that. */
    static Map<String, Double> measure(Contender.Client client, Contender.Writer writer)
            throws InterruptedException, ExecutionException {
        Map<String, Double> figures;
        // It fetches nothing until it is polled.
        try (Source reader = client.reader(true, false)) {
            long start = System.nanoTime();
            new Load(writer).fillTo(RECORDS);
            long written = System.nanoTime();
            readAll(reader);
            figures = Map.of(
                    "MiB/s written", MEBIBYTES * 1e9 / (written - start),
                    "MiB/s read", MEBIBYTES * 1e9 / (System.nanoTime() - written));
        }
        client.deleteTopic();
        return figures;
    }

    private static void readAll(Source reader) throws InterruptedException {
        long start = System.nanoTime();
        for (long records = 0; records < RECORDS; records += reader.poll()) {
            if (System.nanoTime() - start > Contender.PATIENCE.toNanos()) {
                throw new IllegalStateException("the reader got " + records + " records of " + RECORDS);
            }
        }
    }
}

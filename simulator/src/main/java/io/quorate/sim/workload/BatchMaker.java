/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.workload;

import io.quorate.node.api.ProducerEpoch;
import io.quorate.raft.Prng;
import io.quorate.raft.log.Payload;
import io.quorate.sim.check.ClientHistory;
import io.quorate.sim.check.ClusterChecker;
import io.quorate.sim.check.SentBatch;
import io.quorate.sim.check.TableOracle;
import io.quorate.sim.scenario.SimulationOptions.WorkloadOptions;
import io.quorate.wire.BatchCompressor;
import io.quorate.wire.RecordBatchBuilder;
import io.quorate.wire.RecordHeader;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/** Makes the batches of one writer, in the real format. Each record holds the writer's name and a number. In a
 * compacted topic most records have a key, and some are tombstones. */
public final class BatchMaker {
    private static final int WITHOUT_KEY_ONE_IN = 12;
    private static final int TOMBSTONE_ONE_IN = 4;

    private final String writer;
    private final long groupId;
    private final ClientHistory history;
    /** 0 if records have no keys. */
    private final int keys;

    private final WorkloadOptions options;
    private final Prng prng;
    private long producerId;
    private int epoch;
    private long nextSequence;

    /** Numbers the records. Unlike a sequence, a number is never used again. */
    private long nextNumber;

    /** @param producerId 0 for a writer that is not idempotent */
    public BatchMaker(
            String writer, long groupId, long producerId, ClusterChecker checker, WorkloadOptions options, Prng prng) {
        this.writer = writer;
        this.groupId = groupId;
        this.producerId = producerId;
        this.history = checker.history();
        this.keys = checker.keysOf(groupId);
        this.options = options;
        this.prng = prng;
    }

    /** The sequences begin again if the id or the epoch is another one. */
    public void writeAs(ProducerEpoch producer) {
        if (producer.id() != producerId || producer.epoch() != epoch) {
            producerId = producer.id();
            epoch = producer.epoch();
            nextSequence = 0;
        }
    }

    public SentBatch next(long timestampMillis) {
        int records = 1 + prng.nextInt(options.recordsMax());
        RecordBatchBuilder builder = new RecordBatchBuilder(256);
        RecordBatchBuilder version2 = RecordBatchBuilder.version2(256, BatchCompressor.NONE);
        // Only version 2 has tombstones, and it cannot hold every producer id.
        boolean deletes = keys > 0 && producerId >= 0 && prng.nextInt(2) == 0;
        for (int i = 0; i < records; i++) {
            byte[] value = value(nextNumber++);
            byte[] key =
                    keys == 0 || prng.nextInt(WITHOUT_KEY_ONE_IN) == 0 ? null : TableOracle.key(prng.nextInt(keys));
            if (deletes && key != null && prng.nextInt(TOMBSTONE_ONE_IN) == 0) {
                version2.append(timestampMillis, key, null, List.of(new RecordHeader("by", value)));
            } else {
                builder.append(timestampMillis, key, value);
                version2.append(timestampMillis, key, value);
            }
        }
        byte[] bytes = (deletes ? version2 : builder).build(producerId, epoch, producerId == 0 ? 0 : nextSequence);
        SentBatch batch = history.create(writer, groupId, Payload.wrap(bytes), producerId, nextSequence, records);
        if (producerId > 0) {
            history.addVersion2(batch, Payload.wrap(deletes ? bytes : version2.build(producerId, epoch, nextSequence)));
        }
        nextSequence += records;
        return batch;
    }

    /** Gives the sequences of the last batch to the next one, because the partition did not take them. */
    void takeBack(SentBatch last) {
        nextSequence -= last.recordCount();
    }

    private byte[] value(long number) {
        // The end of a block can cut a number in two, so a search in files needs a sign that the number is whole.
        byte[] name = (writer + "#" + number + (keys > 0 ? ".." : "")).getBytes(StandardCharsets.UTF_8);
        byte[] value = Arrays.copyOf(name, name.length + prng.nextInt(options.valueBytesMax() + 1));
        Arrays.fill(value, name.length, value.length, (byte) '.');
        return value;
    }
}

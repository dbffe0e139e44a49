/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.recovery;

import io.quorate.node.api.ProducerEpoch;
import io.quorate.node.api.StoredBatch;
import io.quorate.node.api.TopicSetting;
import io.quorate.node.api.TopicSettings;
import io.quorate.node.replication.partition.LossMarker;
import io.quorate.raft.Prng;
import io.quorate.raft.log.Payload;
import io.quorate.sim.check.TableOracle;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.time.NodeClock;
import io.quorate.wire.BatchCompressor;
import io.quorate.wire.InvalidBatchException;
import io.quorate.wire.RecordBatchBuilder;
import io.quorate.wire.RecordCursor;
import io.quorate.wire.RecordHeader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;

/** The records of compacted topics in the runs with an operator. Each batch has one record, so it stays whole or goes. */
final class KeyedRecords {
    static final String PREFIX = "table-";
    private static final int KEYS = 4;

    /** Packs drop aborted records. So those of transactions pass for shared ones, although no other has their key. */
    private static final String OWN_KEY = "key-of-";

    private static final int TOMBSTONE_ONE_IN = 5;

    static final TopicSettings SETTINGS = TopicSettings.DEFAULT
            .compacted()
            .with(TopicSetting.SEGMENT_MS, 600L)
            .with(TopicSetting.DELETE_RETENTION_MS, 500L)
            .with(TopicSetting.MIN_CLEANABLE_DIRTY_RATIO, 0.1);

    private KeyedRecords() {}

    static String topic(int number) {
        return PREFIX + number;
    }

    static boolean isCompacted(String topic) {
        return topic.startsWith(PREFIX);
    }

    /** Half of the records have a key of their own, and must stay. The others replace and delete each other. */
    static Payload batch(long producer, long sequence, byte[] value, Prng prng) {
        boolean isShared = prng.nextInt(2) == 0;
        byte[] key = isShared ? TableOracle.key(prng.nextInt(KEYS)) : value;
        if (isShared && producer >= 0 && prng.nextInt(TOMBSTONE_ONE_IN) == 0) {
            RecordBatchBuilder tombstone = RecordBatchBuilder.version2(256, BatchCompressor.NONE);
            tombstone.append(NodeClock.START_MILLIS, key, null, List.of(new RecordHeader("by", value)));
            return Payload.wrap(tombstone.build(producer, 0, sequence));
        }
        RecordBatchBuilder builder = new RecordBatchBuilder(256);
        builder.append(NodeClock.START_MILLIS, key, value);
        return Payload.wrap(builder.build(producer, 0, sequence));
    }

    /** @param value differs from that of all other records */
    static Payload inTransaction(ProducerEpoch producer, String value, boolean isCompacted, Prng prng) {
        byte[] own = (OWN_KEY + value).getBytes(StandardCharsets.UTF_8);
        RecordBatchBuilder builder = RecordBatchBuilder.version2(256, BatchCompressor.NONE);
        builder.append(
                NodeClock.START_MILLIS,
                !isCompacted ? null : prng.nextInt(3) == 0 ? TableOracle.key(prng.nextInt(KEYS)) : own,
                own);
        return Payload.wrap(builder.build(producer.id(), producer.epoch(), 0));
    }

    static boolean isReplaceable(Payload batch) {
        return sharedKeyOf(batch).filter(key -> !key.startsWith(OWN_KEY)).isPresent();
    }

    /** A pack may cut the marker of a large loss into pieces, which keep only its header. Its dead letter has further ones. */
    static boolean isLoss(StoredBatch batch) {
        if (batch.recordCount() == 1) {
            return LossMarker.isOne(batch);
        }
        try {
            RecordCursor first = batch.open().cursor();
            return first.next()
                    && first.headers().stream()
                            .map(header -> header.name())
                            .toList()
                            .equals(List.of("quorate.lost"));
        } catch (InvalidBatchException invalid) {
            throw new Violation(Invariant.READS_ARE_COMMITTED_PREFIX, batch + " cannot be decoded", invalid);
        }
    }

    /** Empty if no other record has the key of this batch. */
    static Optional<String> sharedKeyOf(Payload batch) {
        return Optional.ofNullable(TableOracle.recordsOf(new StoredBatch(0, 1, 1, 0, 0, batch))
                        .get(0)
                        .key())
                .filter(key -> key.startsWith("key-"));
    }

    /** Whether compaction may have removed this record from the log: a later one has its key, or a tombstone is gone. */
    static boolean mayBeGone(long offset, Payload batch, List<StoredBatch> log, long horizon) {
        Optional<String> key = sharedKeyOf(batch);
        return key.isPresent()
                && (offset < horizon
                        || log.stream()
                                .anyMatch(later -> later.baseOffset() > offset
                                        && (isLoss(later)
                                                || sharedKeyOf(later.payload()).equals(key))));
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.link;

import io.quorate.node.links.source.ModelSource;
import io.quorate.raft.Prng;
import io.quorate.raft.log.Payload;
import io.quorate.wire.BatchCompressor;
import io.quorate.wire.RecordBatchBuilder;
import io.quorate.wire.RecordCursor;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * One record. Its value is a name that no other record has, and some padding.
 *
 * @param value empty in a tombstone
 */
record Row(long millis, String key, String value) {
    private static final char PADDING = '.';

    /** The padding fills segments, so that snapshots and compaction begin. */
    static String padded(String name, Prng prng) {
        return name + String.valueOf(PADDING).repeat(1 + prng.nextInt(500));
    }

    static Row of(RecordCursor record) {
        return new Row(
                record.timestamp(),
                record.hasKey() ? new String(record.key(), StandardCharsets.UTF_8) : "",
                record.hasValue() ? new String(record.value(), StandardCharsets.UTF_8) : "");
    }

    static Row of(ModelSource.Entry entry) {
        return new Row(entry.millis, entry.key, entry.value);
    }

    static Payload batchOf(List<Row> rows, long producerId, int epoch) {
        RecordBatchBuilder batch = RecordBatchBuilder.version2(256, BatchCompressor.NONE);
        rows.forEach(row -> batch.append(
                row.millis, row.key.getBytes(StandardCharsets.UTF_8), row.value.getBytes(StandardCharsets.UTF_8)));
        return Payload.wrap(batch.build(producerId, epoch, 0));
    }

    /** The last value of each key that is not deleted. */
    static Map<String, String> tableOf(Collection<Row> rows) {
        Map<String, String> table = new TreeMap<>();
        rows.forEach(row -> table.put(row.key, row.name()));
        table.values().removeIf(String::isEmpty);
        return table;
    }

    /** Whether it replaces a lost record. All others have a key. */
    boolean isMarker() {
        return key.isEmpty();
    }

    String name() {
        int end = value.indexOf(PADDING);
        return end < 0 ? value : value.substring(0, end);
    }

    @Override
    public String toString() {
        return key + "=" + name();
    }
}

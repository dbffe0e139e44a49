/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.base;

import io.quorate.node.api.StoredBatch;
import io.quorate.wire.BatchFilter;
import io.quorate.wire.BatchHeader;
import io.quorate.wire.InvalidBatchException;
import io.quorate.wire.RecordBatch;
import io.quorate.wire.RecordCursor;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A batch whose records are decompressed and checked. If one of them is malformed, the whole batch is
 * <em>undecodable</em>: it shows no records, so compaction keeps it and it replaces nothing.
 */
public final class OpenBatch {
    private static final long NO_TIME = -1;

    private final StoredBatch stored;
    private final @Nullable RecordBatch records;
    private final long maxRecordMillis;

    private OpenBatch(StoredBatch stored, @Nullable RecordBatch records, long maxRecordMillis) {
        this.stored = stored;
        this.records = records;
        this.maxRecordMillis = maxRecordMillis;
    }

    /** @throws io.quorate.wire.CodecUnavailableException if this node cannot decompress the batch */
    public static OpenBatch of(StoredBatch stored) {
        if (stored.isSkip()) {
            return new OpenBatch(stored, null, NO_TIME);
        }
        BatchHeader header =
                BatchHeader.read(stored.payload().array(), stored.payload().arrayOffset());
        long maxMillis = NO_TIME;
        try {
            RecordBatch records = stored.open();
            for (RecordCursor record = records.cursor(); record.next(); ) {
                boolean hasNone = record.timestamp() == 0 && header.baseTimestamp() == NO_TIME;
                maxMillis = Math.max(maxMillis, hasNone ? NO_TIME : record.timestamp());
            }
            return new OpenBatch(stored, records, maxMillis);
        } catch (InvalidBatchException malformed) {
            long claimed = header.maxTimestamp() == NO_TIME ? stored.appendTimeMillis() : header.maxTimestamp();
            return new OpenBatch(stored, null, Math.max(maxMillis, Math.max(header.baseTimestamp(), claimed)));
        }
    }

    /** The highest timestamp, as a search by time sees it: malformed records count by their header. -1 for none. */
    long maxRecordMillis() {
        return maxRecordMillis;
    }

    public StoredBatch stored() {
        return stored;
    }

    public boolean isDecodable() {
        return records != null;
    }

    /** The size that it takes to go through the records. Finding a batch undecodable may have taken long too. */
    public int workBytes() {
        return Math.max(stored.sizeBytes(), records == null ? 64 << 10 : records.uncompressedBytes());
    }

    public void forEach(Consumer<RecordCursor> action) {
        if (records != null) {
            for (RecordCursor record = records.cursor(); next(record); ) {
                action.accept(record);
            }
        }
    }

    /** The number of records below an offset. */
    public int countBelow(long offset) {
        if (offset <= stored.baseOffset()) {
            return 0;
        }
        int[] count = {0};
        forEach(record -> count[0] += record.offset() < offset ? 1 : 0);
        return count[0];
    }

    boolean hasKey(byte[] key) {
        BitSet found = new BitSet();
        forEach(record -> found.set(record.index(), record.hasKey() && Arrays.equals(record.key(), key)));
        return !found.isEmpty();
    }

    /**
     * Keeps the records with these indexes, in as few batches as {@link BatchFilter} can. An untouched batch keeps its
     * bytes. New ones are decoded again and compared with this one, because a bug here would reach all replicas.
     */
    @SuppressWarnings("MixedMutabilityReturnType")
    public List<OpenBatch> keep(BitSet indexes) {
        if (records == null || indexes.cardinality() == stored.recordCount()) {
            return List.of(this);
        }
        List<OpenBatch> kept = new ArrayList<>();
        RecordCursor original = records.cursor();
        int[] same = {0};
        for (BatchFilter.Piece piece : BatchFilter.keep(records, indexes)) {
            OpenBatch batch = of(stored.part(piece));
            batch.forEach(record -> same[0] += nextOf(original, indexes) && isSame(record, original) ? 1 : 0);
            kept.add(batch);
        }
        if (same[0] != indexes.cardinality()) {
            throw new IllegalStateException("the batch at offset " + stored.baseOffset() + " was rewritten wrongly");
        }
        return kept;
    }

    private static boolean isSame(RecordCursor one, RecordCursor other) {
        return one.offset() == other.offset() && one.timestamp() == other.timestamp() && one.hasSameContent(other);
    }

    private static boolean nextOf(RecordCursor record, BitSet indexes) {
        while (next(record)) {
            if (indexes.get(record.index())) {
                return true;
            }
        }
        return false;
    }

    private static boolean next(RecordCursor record) {
        try {
            return record.next();
        } catch (InvalidBatchException e) {
            throw new IllegalStateException("a batch has changed since it was checked", e);
        }
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.groups.state;

import io.quorate.node.groups.api.OffsetApi;
import io.quorate.node.groups.state.Group.StoredOffset;
import io.quorate.node.replication.group.FieldReader;
import io.quorate.node.replication.group.FieldWriter;
import io.quorate.raft.log.Payload;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The committed offsets of one group, by the partition's group id. They are kept as the rows of a snapshot of version 2,
 * in small pages that never change. So an offset takes a fifth of the memory of its objects, a copy shares the pages,
 * and encoding only joins them.
 */
public final class OffsetTable {
    /** A look-up reads half a page, and a change copies a whole one. */
    private static final int PAGE_ROWS = 16;

    /** A page has the rows from its key up to the next page's key. No page is empty. */
    private final TreeMap<Long, Payload> pages = new TreeMap<>();

    private int size;
    private long textBytes;

    OffsetTable() {}

    public int size() {
        return size;
    }

    public boolean isEmpty() {
        return size == 0;
    }

    long textBytes() {
        return textBytes;
    }

    public boolean containsKey(long partition) {
        return find(partition) != null;
    }

    public @Nullable StoredOffset get(long partition) {
        FieldReader row = find(partition);
        return row == null ? null : read(row, true);
    }

    /** Returns a reader that stands behind the partition's id. */
    private @Nullable FieldReader find(long partition) {
        Map.Entry<Long, Payload> page = pages.floorEntry(partition);
        for (FieldReader in = reader(page == null ? Payload.EMPTY : page.getValue()); in.remaining() > 0; skip(in)) {
            long id = in.number();
            if (id >= partition) {
                return id == partition ? in : null;
            }
        }
        return null;
    }

    /** In rising order. */
    public long[] partitions() {
        long[] ids = new long[size];
        int count = 0;
        for (Payload page : pages.values()) {
            for (FieldReader in = reader(page); in.remaining() > 0; skip(in)) {
                ids[count++] = in.number();
            }
        }
        return ids;
    }

    /** Stops at the first partition that passes. */
    public boolean hasPartition(LongPredicate test) {
        for (Payload page : pages.values()) {
            for (FieldReader in = reader(page); in.remaining() > 0; skip(in)) {
                if (test.test(in.number())) {
                    return true;
                }
            }
        }
        return false;
    }

    /** In rising order. The action must not change the table. */
    public void forEach(BiConsumer<Long, StoredOffset> action) {
        for (Payload page : pages.values()) {
            for (FieldReader in = reader(page); in.remaining() > 0; ) {
                action.accept(in.number(), read(in, true));
            }
        }
    }

    /** Replaces the partition's row, or removes it for null. */
    void set(long partition, @Nullable StoredOffset offset) {
        Map.Entry<Long, Payload> entry = pages.floorEntry(partition);
        // A partition below all others joins the first page, or falling ids would get a page each.
        entry = entry == null ? pages.firstEntry() : entry;
        Payload page = entry == null ? Payload.EMPTY : entry.getValue();
        FieldReader in = reader(page);
        int from = 0;
        int rows = 0;
        boolean isStored = false;
        while (in.remaining() > 0) {
            long id = in.number();
            if (id >= partition) {
                isStored = id == partition;
                break;
            }
            skip(in);
            from = page.size() - in.remaining();
            rows++;
        }
        int to = from;
        if (isStored) {
            count(read(in, true), -1);
            to = page.size() - in.remaining();
        }
        FieldWriter out = new FieldWriter().fields(slice(page, 0, from));
        if (offset != null) {
            count(offset, 1);
            write(out.number(partition), offset, true);
        }
        if (entry != null) {
            pages.remove(entry.getKey());
        }
        Payload changed = out.fields(slice(page, to, page.size())).toPayload();
        if (isStored || offset == null) {
            add(changed);
        } else {
            // Rising ids leave full pages behind.
            boolean isLast = rows == PAGE_ROWS && pages.higherKey(partition) == null;
            addSplit(changed, isLast ? PAGE_ROWS : PAGE_ROWS / 2);
        }
    }

    /** Adds a page that has grown. If it is too large, the rows after the first ones get a page of their own. */
    private void addSplit(Payload page, int firstRows) {
        int cut = 0;
        int rows = 0;
        for (FieldReader in = reader(page); in.remaining() > 0; rows++) {
            cut = rows == firstRows ? page.size() - in.remaining() : cut;
            in.number();
            skip(in);
        }
        if (rows <= PAGE_ROWS) {
            add(page);
        } else {
            add(Payload.wrap(slice(page, 0, cut).toByteArray()));
            add(Payload.wrap(slice(page, cut, page.size()).toByteArray()));
        }
    }

    private void add(Payload page) {
        if (page.size() > 0) {
            pages.put(reader(page).number(), page);
        }
    }

    private void count(StoredOffset offset, int sign) {
        size += sign;
        textBytes += sign * Usage.bytesOf(offset.text());
    }

    /** Takes the rows of another table in place of its own. */
    void become(OffsetTable other) {
        pages.clear();
        pages.putAll(other.pages);
        size = other.size;
        textBytes = other.textBytes;
    }

    void write(FieldWriter out, boolean isWide) {
        out.number(size);
        if (isWide) {
            pages.values().forEach(out::fields);
        } else {
            forEach((partition, offset) -> write(out.number(partition), offset, false));
        }
    }

    static OffsetTable readAll(FieldReader in, boolean isWide) {
        OffsetTable table = new OffsetTable();
        if (!isWide) {
            in.each(() -> table.set(in.number(), read(in, false)));
            return table;
        }
        for (int left = in.integer(); left > 0; left -= PAGE_ROWS) {
            int mark = in.remaining();
            for (int row = 0; row < Math.min(left, PAGE_ROWS); row++) {
                in.number();
                table.count(read(in, true), 1);
            }
            table.add(in.since(mark));
        }
        return table;
    }

    static void write(FieldWriter out, StoredOffset offset, boolean isWide) {
        out.number(offset.offset()).text(offset.text());
        out.number(offset.timeMillis()).number(offset.generation()).number(offset.sequence());
        if (isWide) {
            out.number(offset.leaderEpoch() + 1L);
        }
    }

    static StoredOffset read(FieldReader in, boolean isWide) {
        return new StoredOffset(
                in.number(),
                in.text(),
                in.number(),
                in.number(),
                in.number(),
                isWide ? (int) (in.number() - 1) : OffsetApi.NO_EPOCH);
    }

    private static void skip(FieldReader in) {
        in.number();
        in.skipBytes();
        for (int field = 0; field < 4; field++) {
            in.number();
        }
    }

    private static FieldReader reader(Payload page) {
        return new FieldReader(page, "a page of offsets");
    }

    private static Payload slice(Payload page, int from, int to) {
        return Payload.wrap(page.array(), page.arrayOffset() + from, to - from);
    }
}

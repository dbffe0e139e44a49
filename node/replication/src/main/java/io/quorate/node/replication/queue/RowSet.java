/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.queue;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A sorted set of rows. It keeps them in short arrays, and so takes about 6 bytes for a row where a tree takes 40. A loop over
 * {@link #after} may change the set.
 */
public final class RowSet {
    private static final int PAGE_ROWS = 64;

    /** Names the <em>rank</em> by which rows are sorted. Those of equal rank are sorted by offset. */
    public enum Order {
        /** All rows have the rank 0. */
        OFFSET,
        TIME,
        KEY
    }

    private final Order order;
    /** None is empty. */
    private final ArrayList<List<Row>> pages = new ArrayList<>(0);

    private int size;

    public RowSet(Order order) {
        this.order = order;
    }

    public int size() {
        return size;
    }

    public @Nullable Row first() {
        return size == 0 ? null : pages.get(0).get(0);
    }

    /** The given row need not be in the set. */
    public @Nullable Row after(Row row) {
        return ceiling(rankOf(row), row.offset() + 1);
    }

    /** The first row at or after an offset. Only in the order of offsets. */
    public @Nullable Row from(long offset) {
        return ceiling(0, offset);
    }

    /** Only in the order of offsets. */
    public @Nullable Row at(long offset) {
        Row row = from(offset);
        return row != null && row.offset() == offset ? row : null;
    }

    public @Nullable Row ceiling(long rank, long offset) {
        int number = pageOf(rank, offset);
        return number == pages.size() ? null : pages.get(number).get(placeIn(pages.get(number), rank, offset));
    }

    /** Returns the row of the same rank and offset that it replaces. */
    public @Nullable Row put(Row row) {
        long rank = rankOf(row);
        int number = pageOf(rank, row.offset());
        if (number == pages.size()) {
            if (number == 0 || pages.get(number - 1).size() == PAGE_ROWS) {
                pages.add(new ArrayList<>());
            }
            pages.get(pages.size() - 1).add(row);
        } else {
            List<Row> page = pages.get(number);
            int place = placeIn(page, rank, row.offset());
            if (compare(page.get(place), rank, row.offset()) == 0) {
                return page.set(place, row);
            }
            page.add(place, row);
            if (page.size() > PAGE_ROWS) {
                List<Row> half = page.subList(PAGE_ROWS / 2, page.size());
                pages.add(number + 1, new ArrayList<>(half));
                half.clear();
            }
        }
        size++;
        return null;
    }

    /** Removes the row of the same rank and offset, if there is one. */
    public void remove(Row row) {
        long rank = rankOf(row);
        int number = pageOf(rank, row.offset());
        if (number < pages.size()) {
            List<Row> page = pages.get(number);
            int place = placeIn(page, rank, row.offset());
            if (compare(page.get(place), rank, row.offset()) == 0) {
                page.remove(place);
                size--;
                shrink(number);
            }
        }
    }

    /** Without this, the few rows that stay of many would each keep a page. */
    private void shrink(int number) {
        if (pages.get(number).isEmpty()) {
            pages.remove(number);
            if (size == 0) {
                pages.trimToSize();
            }
        } else {
            joinWithPrevious(number + 1);
        }
        joinWithPrevious(number);
    }

    private void joinWithPrevious(int number) {
        if (number > 0
                && number < pages.size()
                && pages.get(number - 1).size() + pages.get(number).size() < PAGE_ROWS * 3 / 4) {
            pages.get(number - 1).addAll(pages.remove(number));
        }
    }

    public List<Row> toList() {
        List<Row> all = new ArrayList<>(size);
        pages.forEach(all::addAll);
        return all;
    }

    /** The first page that does not end before this rank and offset; the number of pages if all do. */
    private int pageOf(long rank, long offset) {
        int low = 0;
        int high = pages.size();
        // Most rows come at the end, so the search looks there first.
        for (int middle = high - 1; low < high; middle = (low + high) >>> 1) {
            List<Row> page = pages.get(middle);
            if (compare(page.get(page.size() - 1), rank, offset) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    private int placeIn(List<Row> page, long rank, long offset) {
        int low = 0;
        int high = page.size() - 1;
        // Most rows leave at the beginning.
        for (int middle = 0; low < high; middle = (low + high) >>> 1) {
            if (compare(page.get(middle), rank, offset) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    private int compare(Row row, long rank, long offset) {
        long own = rankOf(row);
        return own != rank ? Long.compare(own, rank) : Long.compare(row.offset(), offset);
    }

    private long rankOf(Row row) {
        return order == Order.OFFSET ? 0 : order == Order.TIME ? row.millis() : row.key();
    }
}

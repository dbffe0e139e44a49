/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.node.replication.queue.Row.State;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("A set of rows")
class RowSetTest {
    @Test
    @DisplayName("behaves like a tree while it grows and shrinks")
    void likeATree() {
        SplittableRandom random = new SplittableRandom(1);
        RowSet set = new RowSet(RowSet.Order.KEY);
        TreeMap<Row, Row> tree =
                new TreeMap<>(Comparator.comparingLong(Row::key).thenComparingLong(Row::offset));
        for (int step = 0; step < 40_000; step++) {
            Row row = Row.of(random.nextInt(200), random.nextInt(-2, 2), State.READY, step);
            if (step % 10_000 < 3_000 && random.nextInt(4) > 0) {
                assertEquals(tree.put(row, row), set.put(row));
            } else {
                tree.remove(row);
                set.remove(row);
            }
            assertEquals(tree.size(), set.size());
            assertEquals(
                    tree.higherKey(row) == null ? null : tree.higherEntry(row).getValue(), set.after(row));
            if (step % 500 == 0) {
                assertEquals(List.copyOf(tree.values()), set.toList());
            }
        }
    }
}

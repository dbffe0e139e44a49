/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.internals.ImplicitLinkedHashCollection;
import org.apache.kafka.common.utils.internals.ImplicitLinkedHashCollection.Element;

/**
 * Fills the lists that Kafka's classes keep in hash tables. Those tables probe linearly, and grow in cubic time if keys are
 * equal or lie side by side: minutes for some thousand rows. So a row enters under a stand-in for its key, and then gets the
 * real one back. The table keeps the order of its rows, but it can no longer find one by its key, and must get no further ones.
 */
public final class KeyedRows {
    /** So few rows are quick with any keys. */
    private static final int FEW = 8;

    /** Spreads consecutive numbers evenly (Knuth's multiplicative hash). */
    private static final int GOLDEN_RATIO = 0x9E3779B9;

    private KeyedRows() {}

    public static <E extends Element> void fillByName(
            ImplicitLinkedHashCollection<E> table,
            List<E> rows,
            Function<E, String> name,
            BiConsumer<E, String> setName) {
        fill(table, rows, name, setName, Integer::toString);
    }

    public static <E extends Element> void fillByNumber(
            ImplicitLinkedHashCollection<E> table,
            List<E> rows,
            Function<E, Integer> number,
            BiConsumer<E, Integer> setNumber) {
        fill(table, rows, number, setNumber, Integer::valueOf);
    }

    public static <E extends Element> void fillById(
            ImplicitLinkedHashCollection<E> table, List<E> rows, Function<E, Uuid> id, BiConsumer<E, Uuid> setId) {
        fill(table, rows, id, setId, number -> new Uuid(0, Integer.toUnsignedLong(number)));
    }

    private static <E extends Element, K> void fill(
            ImplicitLinkedHashCollection<E> table,
            List<E> rows,
            Function<E, K> key,
            BiConsumer<E, K> setKey,
            IntFunction<K> standIn) {
        // A table for n rows grows when it gets the last of them.
        table.clear(rows.size() + 1);
        if (rows.size() <= FEW) {
            table.addAll(rows);
            return;
        }
        for (E row : rows) {
            K real = key.apply(row);
            setKey.accept(row, standIn.apply(table.size() * GOLDEN_RATIO));
            table.add(row);
            setKey.accept(row, real);
        }
    }
}

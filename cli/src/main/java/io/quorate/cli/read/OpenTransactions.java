/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.read;

import io.quorate.cli.output.Terminal;
import io.quorate.client.consumer.TopicPartition;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Says on standard error that an open transaction holds a read back. */
final class OpenTransactions {
    /** Most transactions end sooner. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Terminal terminal;
    private final Map<TopicPartition, Long> told = new TreeMap<>();
    private Map<TopicPartition, Long> seen = Map.of();
    private long seenNanos = System.nanoTime();

    OpenTransactions(Terminal terminal) {
        this.terminal = terminal;
    }

    /** For a read that follows, which calls this often. Tells of each transaction that lasts, once. */
    void observe(Supplier<Map<TopicPartition, Long>> heldBack) {
        if (System.nanoTime() - seenNanos >= PATIENCE_NANOS) {
            Map<TopicPartition, Long> lasting = new TreeMap<>(seen);
            seen = heldBack.get();
            seenNanos = System.nanoTime();
            lasting.entrySet().retainAll(seen.entrySet());
            lasting.entrySet().removeAll(told.entrySet());
            told.putAll(lasting);
            tell(lasting);
        }
    }

    /** @param heldBack the first offset of each open transaction */
    void tell(Map<TopicPartition, Long> heldBack) {
        heldBack.entrySet().stream().findFirst().ifPresent(first -> {
            terminal.flush();
            terminal.error(terminal.withCommands("an open transaction holds back the records of " + first.getKey()
                    + " from offset " + first.getValue() + " on"
                    + (heldBack.size() > 1 ? ", as in " + (heldBack.size() - 1) + " more of the partitions" : "")
                    + "; quorate transaction list shows it"));
        });
    }
}

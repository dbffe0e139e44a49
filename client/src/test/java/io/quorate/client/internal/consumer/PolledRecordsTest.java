/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.consumer;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.client.ReceivedRecord;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.TopicPartition;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@DisplayName("The list of a poll")
class PolledRecordsTest {
    private final List<ConsumedRecord> plain = new ArrayList<>(List.of(record(0), record(1), record(2)));
    private final boolean[] read = new boolean[3];
    private final List<ConsumedRecord> polled = new PolledRecords(new ArrayList<>(plain), read);

    static Stream<Consumer<List<ConsumedRecord>>> firstOnly() {
        return Stream.of(
                list -> list.get(0),
                list -> list.iterator().next(),
                list -> list.stream().findFirst().ifPresent(record -> {}),
                list -> list.subList(0, 1).forEach(record -> {}));
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("firstOnly")
    @DisplayName("counts no later record as read if the application takes the first one")
    void readsFirst(Consumer<List<ConsumedRecord>> use) {
        use.accept(polled);

        assertArrayEquals(new boolean[] {true, false, false}, read);
    }

    static Stream<Consumer<List<ConsumedRecord>>> copiesAndChanges() {
        return Stream.of(
                list -> new ArrayList<>(List.<ConsumedRecord>of()).addAll(list),
                list -> list.remove(0),
                list -> list.set(2, list.get(0)),
                list -> list.addAll(List.copyOf(list.subList(0, 1))),
                list -> list.removeIf(record -> record.offset() == 1),
                list -> list.sort(
                        Comparator.comparingLong(ConsumedRecord::offset).reversed()),
                list -> list.subList(0, 2).clear());
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("copiesAndChanges")
    @DisplayName("acts like any list if the application copies or changes it, and counts all records as read")
    void readsAll(Consumer<List<ConsumedRecord>> use) {
        use.accept(polled);
        use.accept(plain);

        assertArrayEquals(new boolean[] {true, true, true}, read);
        assertEquals(plain, polled);
    }

    private static ConsumedRecord record(long offset) {
        ReceivedRecord received = new ReceivedRecord(0, offset, 1, 0, Optional.empty(), new byte[0], List.of());
        return new ConsumedRecord(new TopicPartition("input", 0), 1, 1, 0, received);
    }
}

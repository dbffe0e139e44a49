/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The parts of a request")
class StepsTest {
    private final List<Integer> parts = IntStream.range(0, 100).boxed().toList();
    private final ArrayDeque<Runnable> running = new ArrayDeque<>();
    private final List<List<Integer>> answers = new ArrayList<>();

    @Test
    @DisplayName("run a few at once, and are answered once and in their order even if the last one ends first")
    void few() {
        Steps.<Integer, Integer>fewAtOnce(parts, (part, done) -> running.add(() -> done.accept(part)), answers::add);
        assertEquals(32, running.size());

        while (!running.isEmpty()) {
            running.removeLast().run();
        }

        assertEquals(List.of(parts), answers);
    }

    @Test
    @DisplayName("are answered at once if there are none")
    void none() {
        Steps.<Integer, Integer>allAtOnce(List.of(), (part, done) -> {}, answers::add);

        assertEquals(List.of(List.of()), answers);
    }
}

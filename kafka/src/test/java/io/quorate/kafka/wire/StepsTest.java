/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.kafka.ManualLoop;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The parts of a request")
class StepsTest {
    private final ManualLoop time = new ManualLoop();
    private final ArrayDeque<Runnable> laterTurns = new ArrayDeque<>();
    private final Slice slice = new Slice(time, laterTurns::add);
    private final List<Integer> parts = IntStream.range(0, 100).boxed().toList();
    private final ArrayDeque<Runnable> running = new ArrayDeque<>();
    private final List<List<Integer>> answers = new ArrayList<>();

    @Test
    @DisplayName("run a few at once, and are answered once and in their order even if the last one ends first")
    void few() {
        Steps.<Integer, Integer>gather(
                slice, parts, 32, (part, done) -> running.add(() -> done.accept(part)), answers::add);
        assertEquals(32, running.size());

        while (!running.isEmpty()) {
            running.removeLast().run();
        }

        assertEquals(List.of(parts), answers);
    }

    @Test
    @DisplayName("are answered at once if there are none")
    void none() {
        Steps.<Integer, Integer>gather(slice, List.of(), 32, (part, done) -> {}, answers::add);

        assertEquals(List.of(List.of()), answers);
    }

    @Test
    @DisplayName("go on in later turns when their slice is over, and are answered once")
    void slices() {
        Steps.<Integer, Integer>gather(
                slice,
                parts,
                32,
                (part, done) -> {
                    time.advance(Duration.ofNanos(Slice.NANOS / 10));
                    done.accept(part);
                },
                answers::add);

        int turns = 1;
        for (; !laterTurns.isEmpty(); turns++) {
            laterTurns.remove().run();
        }

        assertEquals(10, turns);
        assertEquals(List.of(parts), answers);
    }

    @Test
    @DisplayName("get a whole slice even if finding the next one takes as long")
    void slowSearch() {
        List<Integer> served = new ArrayList<>();
        searchAndServe(served);

        int turns = 1;
        for (; !laterTurns.isEmpty() && turns < parts.size(); turns++) {
            laterTurns.remove().run();
        }

        assertEquals(parts, served);
        assertEquals(10, turns);
    }

    /** A fetch passes all its open partitions in each slice, before it comes to those that it has to open. */
    private void searchAndServe(List<Integer> served) {
        time.advance(Duration.ofNanos(Slice.NANOS));
        for (int part : parts.subList(served.size(), parts.size())) {
            if (slice.isOverSinceFirstLook()) {
                slice.awaitNext(() -> searchAndServe(served));
                return;
            }
            time.advance(Duration.ofNanos(Slice.NANOS / 10));
            served.add(part);
        }
    }
}

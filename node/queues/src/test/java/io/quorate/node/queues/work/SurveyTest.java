/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.queues.work;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("A survey of a queue's partitions")
class SurveyTest {
    private final ArrayDeque<Runnable> open = new ArrayDeque<>();
    private final Survey<String> survey =
            new Survey<>(Collections.nCopies(10_000, "partition"), (partition, done) -> open.add(done));
    private final List<String> served = new ArrayList<>();
    private int answers;

    private Runnable join(String call) {
        Runnable done = () -> served.add(call + " after " + answers);
        survey.join(done);
        return done;
    }

    private void answerAll() {
        while (!open.isEmpty()) {
            answers++;
            open.remove().run();
        }
    }

    @Test
    @DisplayName("limits its open questions, and serves all later calls with one further round")
    void rounds() {
        List.of("a", "b", "c").forEach(this::join);
        assertEquals(Survey.MAX_OPEN_QUESTIONS, open.size());

        answerAll();

        assertEquals(List.of("a after 10000", "b after 20000", "c after 20000"), served);
    }

    @Test
    @DisplayName("ends a round whose calls have left")
    void abandoned() {
        survey.leave(join("a"));
        join("b");

        answerAll();

        assertEquals(List.of("b after " + (Survey.MAX_OPEN_QUESTIONS + 10_000)), served);
    }
}

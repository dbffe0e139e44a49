/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.raft.log.NodeId;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("With four loops and two peers")
class LoopChoiceTest {
    private final LoopChoice choice = new LoopChoice(4);
    private final List<Integer> lanes = lanes();

    private List<Integer> lanes() {
        return Stream.of(2, 6).map(NodeId::new).map(choice::forEntriesTo).toList();
    }

    private List<Integer> open(String port, int connections) {
        return Stream.generate(() -> choice.opened(port)).limit(connections).toList();
    }

    @Test
    @DisplayName("the entries for each peer keep a loop of their own")
    void peers() {
        assertEquals(List.of(0, 1), lanes);
        assertEquals(lanes, lanes());
    }

    @Test
    @DisplayName("clients fill the other loops first, whatever another port has accepted")
    void clients() {
        open("peers", 3);

        assertEquals(List.of(2, 3, 2, 3, 0, 1), open("clients", 6));
    }

    @Test
    @DisplayName("a new connection takes the place of one that has closed")
    void closed() {
        open("clients", 6);

        choice.closed("clients", 1);

        assertEquals(List.of(1), open("clients", 1));
    }
}

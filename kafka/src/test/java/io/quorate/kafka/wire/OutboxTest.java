/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import io.quorate.kafka.ManualLoop;
import io.quorate.node.door.stream.UnreadBudget;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("sockets")
@DisplayName("A large response without room in the budget")
class OutboxTest {
    private final ManualLoop loop = new ManualLoop();
    private final UnreadBudget budget = new UnreadBudget(1 << 20, loop);
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final List<String> disconnects = new ArrayList<>();
    private final Outbox outbox =
            new Outbox(new Socket(channel, Optional.empty()), loop, budget, () -> {}, disconnects::add);

    @BeforeEach
    void fillBudget() {
        budget.open(Optional.empty()).sent(2 * budget.limitBytes());
    }

    @AfterEach
    void close() {
        channel.finishAndReleaseAll();
    }

    private static ResponseFrame large() {
        ProduceResponseData response = new ProduceResponseData();
        response.responses().add(new TopicProduceResponse().setName("t".repeat(RequestMemory.FREE_BYTES)));
        return new ResponseFrame(1, response, (short) 9);
    }

    @Test
    @DisplayName("leaves if it must arrive, and holds back requests until the socket has taken it")
    void mustArrive() {
        outbox.send(large(), true);
        assertTrue(outbox.isOverBudget());

        loop.advance(Duration.ZERO);

        assertEquals(1, channel.outboundMessages().size());
        assertFalse(outbox.isOverBudget());
        assertEquals(List.of(), disconnects);
    }

    @Test
    @DisplayName("ends the connection if the client can ask again")
    void mayBeDropped() {
        outbox.send(large(), false);

        assertTrue(outbox.isEmpty());
        assertEquals(1, disconnects.size());
    }
}

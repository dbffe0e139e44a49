/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.fetch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.quorate.node.api.Budget;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("A fetch session")
class FetchSessionTest {
    private static final int VERSION = 12;

    /** Room for ten partitions. */
    private final Budget memory = new Budget(4_000);

    /** The partitions open no reads, so they need no fetcher. */
    private FetchSession newSession() {
        return new FetchSession(memory, key -> new FetchedPartition(key, null));
    }

    private static FetchRequestData request(int sessionId, int epoch, int partitions) {
        List<FetchPartition> asked = IntStream.range(0, partitions)
                .mapToObj(number -> new FetchPartition().setPartition(number))
                .toList();
        return new FetchRequestData()
                .setSessionId(sessionId)
                .setSessionEpoch(epoch)
                .setTopics(List.of(new FetchTopic().setTopic("orders").setPartitions(asked)));
    }

    @Test
    @DisplayName(
            "is not granted while others have the node's memory for sessions, and the request is served without it")
    void full() {
        FetchSession first = newSession();
        FetchSession second = newSession();
        first.update(request(0, 0, 6), VERSION);

        assertEquals(Errors.NONE, second.update(request(0, 0, 6), VERSION));
        assertEquals(FetchSession.NONE, second.id());
        assertEquals(6, second.partitions().size());
        second.onAnswered(List.of());
        assertEquals(0, second.partitions().size());

        first.close();
        second.update(request(0, 0, 6), VERSION);
        assertNotEquals(FetchSession.NONE, second.id());
    }

    @Test
    @DisplayName("ends when it grows beyond that memory")
    void grows() {
        FetchSession session = newSession();
        session.update(request(0, 0, 6), VERSION);

        assertEquals(Errors.FETCH_SESSION_ID_NOT_FOUND, session.update(request(session.id(), 1, 11), VERSION));
        assertEquals(0, memory.used());
    }
}

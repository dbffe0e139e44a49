/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.client.LogRecord;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReaderConfig;
import io.quorate.client.TopicReader;
import io.quorate.client.transaction.TransactionalProducer;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("sockets")
@DisplayName("A reader of a topic")
@WithQuorate(nodes = 1)
@Timeout(120)
class TopicPositionsTest {
    private static final LogRecord RECORD = LogRecord.of(new byte[1]);

    @Test
    @DisplayName("ends behind the aborted records at the end of a partition, as a reader of that partition does")
    void abortedAtEnd(QuorateClient client) {
        client.admin().createTopic("orders", 2, 1);
        try (TransactionalProducer producer = client.transactionalProducer("teller")) {
            producer.transact(transaction -> transaction.send("orders", 0, RECORD));
            assertThrows(
                    IOException.class,
                    () -> producer.transact(transaction -> {
                        transaction.send("orders", 0, RECORD).join();
                        transaction.send("orders", 1, RECORD).join();
                        throw new IOException("the work has failed");
                    }));
        }

        try (TopicReader reader = client.reader("orders", ReaderConfig.fromStart())) {
            int records = 0;
            while (!reader.isFinished()) {
                records += reader.poll(Duration.ofMinutes(1)).size();
            }

            assertEquals(1, records);
            assertEquals(Map.of(0, 2L, 1, 1L), reader.positions());
        }
    }
}

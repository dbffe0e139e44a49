/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.source;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.node.links.source.SourceCalls.Leader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntToLongFunction;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("Among the brokers of a source,")
class KnownBrokersTest {
    private static final Address FIRST = new Address("first", 9092);
    private static final Address SECOND = new Address("second", 9092);
    private static final Map<Integer, Address> BOTH = Map.of(1, FIRST, 2, SECOND);

    @Test
    @DisplayName(
            "a leader is outdated by each event after which another broker may have its place, until the next description")
    void outdated() {
        Map<String, Consumer<KnownBrokers>> events = Map.of(
                "a lost connection", brokers -> brokers.lose(FIRST),
                "another address", brokers -> brokers.learn("old", Map.of(1, SECOND), SECOND),
                "a list without it", brokers -> brokers.learn("old", Map.of(2, SECOND), SECOND),
                "another cluster", brokers -> brokers.learn("new", BOTH, SECOND),
                "a changed file", KnownBrokers::forget);
        events.forEach((name, event) -> {
            KnownBrokers brokers = new KnownBrokers();
            Leader before = describe(brokers);
            brokers.lose(SECOND);
            assertEquals(before, describe(brokers));
            assertTrue(brokers.isUnbroken(before));

            event.accept(brokers);

            assertFalse(brokers.isUnbroken(before), name);
            describe(brokers);
            assertTrue(brokers.isUnbroken(describe(brokers)), name);
            assertFalse(brokers.isUnbroken(before), name);
        });
    }

    @Test
    @DisplayName("the last one that has described it is asked first, until a connection to it is lost")
    void describers(@TempDir Path directory) throws IOException {
        SourceFile file = SourceFile.read(
                Files.writeString(directory.resolve("old.properties"), "bootstrap.servers=second:9092,first:9092"));
        KnownBrokers brokers = new KnownBrokers();
        describe(brokers);
        brokers.lose(FIRST);
        assertEquals(List.of(SECOND, FIRST), brokers.describers(file));

        brokers.lose(SECOND);

        assertEquals(List.of(FIRST, SECOND), brokers.describers(file));
    }

    private static Leader describe(KnownBrokers brokers) {
        IntToLongFunction losses = brokers.lossesSoFar();
        brokers.learn("old", BOTH, SECOND);
        return new Leader(1, 7, losses.applyAsLong(1));
    }
}

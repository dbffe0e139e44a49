/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import static io.quorate.client.consumer.ConsumerConfig.DEFAULT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.ReadConsistency;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.consumer.ConsumerConfig.CommitMode;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

@DisplayName("The settings of a consumer")
class ConsumerConfigTest {
    @Test
    @DisplayName("keep all other values when one changes, and leave the original as it was")
    void copies() {
        CheckpointSource checkpoints = partition -> Optional.empty();
        Gap.Handler gapHandler = gap -> {};
        PartitionListener listener = new PartitionListener() {};
        ConsumerConfig original = DEFAULT.withMaxPollRecords(7)
                .withStart(Position.latest())
                .withCheckpoints(checkpoints)
                .withConsistency(ReadConsistency.LOCAL)
                .withPreferredNode(2)
                .withGapHandler(gapHandler)
                .withListener(listener)
                .withCommitMode(CommitMode.MANUAL)
                .withCommitInterval(Duration.ofSeconds(3))
                .withSessionTimeout(Duration.ofSeconds(4))
                .withProcessingTimeout(Duration.ofSeconds(5))
                .withInstanceId("worker-6");

        ConsumerConfig copy = original.withMaxPollRecords(8);

        assertEquals(7, original.maxPollRecords());
        assertEquals(8, copy.maxPollRecords());
        assertEquals(Position.latest(), copy.start());
        assertEquals(Optional.of(checkpoints), copy.checkpoints());
        assertEquals(ReadConsistency.LOCAL, copy.consistency());
        assertEquals(OptionalInt.of(2), copy.preferredNode());
        assertSame(gapHandler, copy.gapHandler());
        assertSame(listener, copy.listener());
        assertEquals(CommitMode.MANUAL, copy.commitMode());
        assertEquals(Duration.ofSeconds(3), copy.commitInterval());
        assertEquals(Duration.ofSeconds(4), copy.sessionTimeout());
        assertEquals(Duration.ofSeconds(5), copy.processingTimeout());
        assertEquals(Optional.of("worker-6"), copy.instanceId());
    }

    @Test
    @DisplayName("keep a bound when they are asked for a session too, as do those of a reader")
    void boundAndSession() {
        Duration bound = Duration.ofSeconds(2);

        assertEquals(
                ReadConsistency.BOUNDED,
                DEFAULT.withMaxStaleness(bound)
                        .withConsistency(ReadConsistency.SESSION)
                        .consistency());
        assertEquals(
                ReaderConfig.fromStart().with(ReadConsistency.SESSION).withMaxStaleness(bound),
                ReaderConfig.fromStart().withMaxStaleness(bound).with(ReadConsistency.SESSION));
    }

    @Test
    @DisplayName("refuse an impossible value, and name the setting or the cure")
    void refusals() {
        assertRefused("withCheckpoints", () -> DEFAULT.withStart(Position.offset(1)));
        assertRefused("preferredNode", () -> DEFAULT.withPreferredNode(0));
        assertRefused("maxPollRecords", () -> DEFAULT.withMaxPollRecords(0));
        assertRefused("commitInterval", () -> DEFAULT.withCommitInterval(Duration.ZERO));
        assertRefused("sessionTimeout", () -> DEFAULT.withSessionTimeout(Duration.ofNanos(1)));
        assertRefused("processingTimeout", () -> DEFAULT.withProcessingTimeout(Duration.ofSeconds(-1)));
        assertRefused("instanceId", () -> DEFAULT.withInstanceId(" "));
    }

    private static void assertRefused(String named, Executable change) {
        String message = assertThrows(IllegalArgumentException.class, change).getMessage();
        assertTrue(message.contains(named), message);
    }
}

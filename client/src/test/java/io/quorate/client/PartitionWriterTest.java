/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.QuorateException.Kind;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.fake.FakeCluster;
import io.quorate.client.fake.FakeCluster.Step;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("sockets")
@DisplayName("A writer of one partition")
class PartitionWriterTest extends ProducerFixture {
    private PartitionWriter writer() {
        start(1, 1);
        return client.writer(FakeCluster.TOPIC, 0, ProducerConfig.DEFAULT.withBatchBytes(1));
    }

    @Test
    @DisplayName("appends a list as one batch, and tells the offset of its first record")
    void whole() throws Exception {
        PartitionWriter writer = writer();

        assertEquals(0, get(writer.append(records("a", "b"))).offset());
        assertEquals(2, get(writer.appendAt(2, records("c", "d", "e"))).offset());

        assertEquals(List.of("a", "b", "c", "d", "e"), cluster.values(0));
        assertEquals(2, cluster.awaitReceived(2).size());
    }

    @Test
    @DisplayName("hears the real end after a conflict, and goes on under the same id without a search for the leader")
    void conflict() throws Exception {
        PartitionWriter writer = writer();
        get(writer.append(records("a")));
        long questions = cluster.count("DescribeTopic");

        for (int end = 1; end <= 10; end++) {
            CompletableFuture<AppendResult> late = writer.appendAt(0, records("late", "late"));
            CompletableFuture<AppendResult> next = writer.appendAt(end, records("a"));
            assertEquals(Kind.OFFSET_CONFLICT, failure(late).kind());
            assertEquals(OptionalLong.of(end), failure(late).nextOffset());
            assertEquals(Outcome.NOT_APPLIED, failure(late).outcome());
            assertEquals(end, get(next).offset());
        }

        assertEquals(Collections.nCopies(11, "a"), cluster.values(0));
        assertEquals(1, cluster.partitions.get(0).nextSequences.size());
        assertTrue(cluster.count("DescribeTopic") - questions < 10);
    }

    @Test
    @DisplayName("gets the first answer when a conditional append succeeded and its answer was lost")
    void lostAnswer() throws Exception {
        PartitionWriter writer = writer();
        cluster.script(new Step.AppendAndBreak());

        assertEquals(0, get(writer.appendAt(0, records("a", "b"))).offset());

        assertEquals(List.of("a", "b"), cluster.values(0));
    }

    @Test
    @DisplayName("knows that a lost attempt has failed only if the log has passed its offset")
    void lostAttempt() throws Exception {
        PartitionWriter writer = writer();
        get(writer.append(records("a")));

        cluster.script(new Step.Break());
        assertEquals(
                Outcome.NOT_APPLIED,
                failure(writer.appendAt(0, records("passed"))).outcome());
        cluster.script(new Step.Break());
        assertEquals(
                Outcome.UNKNOWN, failure(writer.appendAt(5, records("ahead"))).outcome());

        assertEquals(1, get(writer.appendAt(1, records("b"))).offset());
    }

    @Test
    @DisplayName("fails a whole list when the topic's limit has been lowered, instead of dividing it")
    void neverDivided() throws Exception {
        PartitionWriter writer = writer();
        cluster.maxBatchBytes = 100;

        QuorateException error = failure(writer.append(records("a".repeat(20), "b".repeat(20))));

        assertEquals(OptionalLong.of(100), error.limitBytes());
        assertEquals(List.of(), cluster.values(0));
    }

    @Test
    @DisplayName("refuses lists that no node would take, and keeps no memory for them")
    void badLists() throws Exception {
        start(1, 1);
        PartitionWriter writer = client.writer(
                FakeCluster.TOPIC,
                0,
                ProducerConfig.DEFAULT.withStopAtFailure(false).withMaxBufferedBytes(1 << 20));

        QuorateException error = failure(writer.append(Collections.nCopies(100_000, LogRecord.of(new byte[100_000]))));

        assertEquals(OptionalLong.of(1 << 20), error.limitBytes());
        assertThrows(IllegalArgumentException.class, () -> writer.append(List.of()));
        assertThrows(IllegalArgumentException.class, () -> writer.appendAt(-1, records("a")));
        assertEquals(0, get(writer.append(records("a"))).offset());
    }

    @Test
    @DisplayName("appends nothing to another topic of the same name")
    void recreated() throws Exception {
        PartitionWriter writer = writer();
        cluster.recreate(0, 9, 1);

        assertEquals(
                Kind.TOPIC_RECREATED, failure(writer.appendAt(0, records("a"))).kind());
    }

    @Test
    @DisplayName("returns a conflict as a value if asked to, unless the records may still get into the log")
    void conflictAsValue() {
        PartitionWriter writer = writer();

        assertEquals(0, writer.tryAppendAt(0, records("a")).orElseThrow().offset());
        assertEquals(Optional.empty(), writer.tryAppendAt(0, records("b")));
        cluster.script(new Step.Break());
        assertThrows(QuorateException.class, () -> writer.tryAppendAt(5, records("ahead")));
    }
}

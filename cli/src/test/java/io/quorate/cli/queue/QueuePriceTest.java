/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.output.Json;
import io.quorate.client.consumer.TopicPartition;
import io.quorate.v1.GetQueueStatusResponse;
import io.quorate.v1.QueueCounts;
import io.quorate.v1.QueuePartitionStatus;
import io.quorate.v1.QueueSummary;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("The price of a change of a queue")
class QueuePriceTest {
    /** In partition 0, two of the offsets 10 to 19 are open, and five follow. Partition 1 has not reported. */
    private final GetQueueStatusResponse status = GetQueueStatusResponse.newBuilder()
            .setQueue(QueueSummary.newBuilder()
                    .setName("mail")
                    .addTopics("jobs")
                    .setUnknownPartitions(1)
                    .setCounts(QueueCounts.newBuilder().setWaiting(7)))
            .addPartitions(QueuePartitionStatus.newBuilder()
                    .setTopic("jobs")
                    .setFirstUnfinishedOffset(10)
                    .setOpenRecords(2)
                    .setNextOffset(20)
                    .setHighWatermark(25)
                    .setCounts(QueueCounts.newBuilder().setWaiting(7)))
            .addPartitions(QueuePartitionStatus.newBuilder().setTopic("jobs").setPartition(1))
            .build();

    @ParameterizedTest
    @CsvSource({
        "0, 0, deliver 18 finished records again",
        "0, 10, deliver 8 finished records again",
        "0, 15, skip up to 2 unfinished records and deliver up to 5 finished records again",
        "0, 25, skip 7 unfinished records",
        "1, 0, skip or repeat records in partitions that could not be counted"
    })
    @DisplayName("counts the records that a reset skips and repeats")
    void reset(int partition, long start, String effect) {
        assertEquals(
                List.of("this makes mail " + effect),
                new QueuePrice(status).ofReset(Map.of(new TopicPartition("jobs", partition), start)));
    }

    @Test
    @DisplayName("counts the dead records that a queue would drop")
    void deadRecords() {
        GetQueueStatusResponse.Builder withDead = status.toBuilder();
        withDead.getQueueBuilder().getCountsBuilder().setUnsentDeadLetters(3);

        assertEquals(
                List.of("this makes mail drop at least 3 dead records for good, unless it has a dead-letter topic"),
                new QueuePrice(withDead.build()).ofDroppingDead());
    }

    @Test
    @DisplayName("does not take a silent partition for an empty one, and neither do the tables")
    void silentPartition() {
        assertTrue(new QueuePrice(status).ofDeletion().get(0).contains("7 records unfinished; it may be many more"));
        assertEquals(
                List.of("mail\t7+\t?\t?\t?\t?\t?\tjobs"),
                QueueOutput.queues(List.of(status.getQueue())).plain());
        assertEquals(
                "jobs/1" + "\t?".repeat(7),
                QueueOutput.partitions(status.getPartitionsList()).plain().get(1));
        assertTrue(Json.write(QueueOutput.json(status.getQueue())).contains("\"counts\":null"));
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.inspection;

import static java.util.Objects.requireNonNull;

import io.quorate.internal.v1.LogReport;
import io.quorate.v1.Health;
import io.quorate.v1.ListPartitionSummariesResponse;
import io.quorate.v1.ListTopicSummariesResponse;
import io.quorate.v1.Topic;
import io.quorate.v1.TopicSummary;
import java.util.List;
import java.util.Map;

/** The topics and partitions of the cluster with their sizes, from one round. Its methods run on the worker. */
record Summaries(Round round, Tally tally, Map<Long, LogReport> logs) {
    ListTopicSummariesResponse.Builder topics(List<String> names, Page page) {
        Page.Rows<TopicSummary> rows = page.of(
                names.stream().map(this::topic).toList(),
                topic -> new Page.Key(
                        rank(page, topic.getHealth(), topic.getBytes(), topic.getAppendRecordsPerSecond()),
                        topic.getName(),
                        0));
        return ListTopicSummariesResponse.newBuilder()
                .addAllTopics(rows.rows())
                .setTotal(rows.total())
                .setNextCursor(rows.nextCursor());
    }

    /** @param node only partitions with a replica there; 0 for all */
    ListPartitionSummariesResponse.Builder partitions(List<String> topics, int node, Page page) {
        List<PartitionRow> all = topics.stream()
                .flatMap(topic -> rowsOf(topic).stream())
                .filter(row -> node == 0
                        || row.view().replicas().contains(node)
                        || row.placement().getLeavingList().contains(node))
                .toList();
        Page.Rows<PartitionRow> rows = page.of(all, row -> {
            LogReport log = logs.getOrDefault(row.groupId(), LogReport.getDefaultInstance());
            return new Page.Key(
                    rank(page, row.health(), log.getBytes(), log.getAppendRecordsPerSecond()),
                    row.view().topic(),
                    row.view().partition());
        });
        return ListPartitionSummariesResponse.newBuilder()
                .addAllPartitions(rows.rows().stream()
                        .map(row -> row.summary(logs.get(row.groupId())))
                        .toList())
                .setTotal(rows.total())
                .setNextCursor(rows.nextCursor());
    }

    private List<PartitionRow> rowsOf(String topic) {
        return requireNonNull(tally.byTopic.get(topic));
    }

    private static long rank(Page page, Health health, long bytes, double rate) {
        return switch (page.order()) {
            case LIST_ORDER_HEALTH -> health.getNumber();
            case LIST_ORDER_BYTES -> bytes;
            case LIST_ORDER_RATE -> (long) (rate * 1_000);
            default -> 0;
        };
    }

    private TopicSummary topic(String name) {
        List<PartitionRow> rows = rowsOf(name);
        Topic topic = rows.get(0).topic();
        TopicSummary.Builder sum = TopicSummary.newBuilder()
                .setName(name)
                .setGroupId(rows.get(0).groupId())
                .setReplicationFactor(topic.getReplicationFactor())
                .setConfig(topic.getConfig())
                .setPartitions(PartitionRow.count(rows));
        for (PartitionRow row : rows) {
            sum.setHealthValue(Math.max(sum.getHealthValue(), row.health().getNumber()));
            LogReport log = logs.get(row.groupId());
            if (log == null) {
                sum.setUnmeasuredPartitions(sum.getUnmeasuredPartitions() + 1);
            } else {
                sum.setBytes(sum.getBytes() + log.getBytes())
                        .setRecords(sum.getRecords() + Math.max(0, log.getCommittedOffset() - log.getLowWatermark()))
                        .setAppendRecordsPerSecond(sum.getAppendRecordsPerSecond() + log.getAppendRecordsPerSecond())
                        .setAppendBytesPerSecond(sum.getAppendBytesPerSecond() + log.getAppendBytesPerSecond());
            }
        }
        return sum.build();
    }
}

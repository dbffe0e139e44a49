/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc.log;

import io.quorate.node.api.LargeHoles;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.cluster.report.HolesCodec;
import io.quorate.node.protocol.rpc.ErrorMapping;
import io.quorate.node.protocol.rpc.TopicCursor;
import io.quorate.node.protocol.rpc.log.PartitionSearch.Found;
import io.quorate.v1.PartitionCoverage;
import io.quorate.v1.SearchResponse;
import io.quorate.v1.TopicRecord;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.TreeMap;

/**
 * Merges the matches of partitions into the answer of a search. A record for which the page has no room is taken out of
 * its partition's coverage, so the next page finds it again.
 */
final class SearchPage {
    private static final Comparator<TopicRecord> OLDEST_FIRST =
            Comparator.comparingLong(TopicRecord::getAppendTimeMs).thenComparingInt(TopicRecord::getPartition);

    private final Query query;
    private final TopicCursor given;
    private final Map<Integer, PartitionCoverage.Builder> coverages = new TreeMap<>();

    /** Those of the partitions that could not be searched at all. */
    private final List<Refusal> refusals = new ArrayList<>();

    private Matches matches;
    private long scannedBytes;

    SearchPage(Query query, List<Integer> partitions, TopicCursor given) {
        this.query = query;
        this.given = given;
        this.matches = new Matches(query.limit());
        partitions.forEach(partition -> coverages.put(partition, unreached(partition).toBuilder()));
    }

    private static PartitionCoverage unreached(int partition) {
        return PartitionCoverage.newBuilder().setPartition(partition).build();
    }

    /** Converts another node's answer about one partition. */
    static Found foundIn(Result<SearchResponse> result, int partition) {
        if (result instanceof Result.Refused<SearchResponse> refused) {
            return new Found(List.of(), unreached(partition), 0, Optional.of(refused.refusal()));
        }
        SearchResponse answer = ((Result.Ok<SearchResponse>) result).value();
        return new Found(answer.getRecordsList(), answer.getPartitions(0), answer.getScannedBytes(), Optional.empty());
    }

    boolean hasSeveralPartitions() {
        return coverages.size() > 1;
    }

    OptionalLong startOf(int partition) {
        return given.position(partition);
    }

    long sizeBytes() {
        return matches.sizeBytes();
    }

    void add(Found found) {
        PartitionCoverage.Builder coverage = found.coverage().toBuilder();
        coverages.put(coverage.getPartition(), coverage);
        scannedBytes += found.scannedBytes();
        found.refusal().ifPresent(refusal -> {
            coverage.setRefusal(
                    ErrorMapping.toLaneEnd(refusal, refusal.retryMayHelp(true)).getRefusal());
            if (coverage.getFromOffset() == coverage.getUntilOffset()) {
                refusals.add(refusal);
            }
        });
        if (!found.records().isEmpty()) {
            merge(new ArrayDeque<>(matches.toList()), new ArrayDeque<>(found.records()));
        }
    }

    /** Sorting would be wrong: the times within a partition may go back after a change of leader. */
    private void merge(Queue<TopicRecord> left, Queue<TopicRecord> right) {
        Comparator<TopicRecord> order = query.backwards() ? OLDEST_FIRST.reversed() : OLDEST_FIRST;
        matches = new Matches(query.limit());
        while (!left.isEmpty() || !right.isEmpty()) {
            boolean fromLeft = right.isEmpty() || (!left.isEmpty() && order.compare(left.peek(), right.peek()) < 0);
            TopicRecord next = (fromLeft ? left : right).remove();
            if (!matches.offer(next)) {
                coverages.computeIfPresent(next.getPartition(), (partition, covered) -> without(covered, next));
            }
        }
    }

    private PartitionCoverage.Builder without(PartitionCoverage.Builder coverage, TopicRecord record) {
        return query.backwards()
                ? coverage.setFromOffset(Math.max(coverage.getFromOffset(), record.getOffset() + 1))
                : coverage.setUntilOffset(Math.min(coverage.getUntilOffset(), record.getOffset()));
    }

    Result<SearchResponse> toResponse() {
        if (refusals.size() == coverages.size()) {
            return new Result.Refused<>(refusals.get(0));
        }
        TopicCursor before = given.copy();
        TopicCursor after = given.copy();
        SearchResponse.Builder response = SearchResponse.newBuilder();
        long covered = 0;
        long remaining = 0;
        for (PartitionCoverage.Builder coverage : coverages.values()) {
            response.addPartitions(coverage);
            if (coverage.getReached()) {
                long from = coverage.getFromOffset();
                long until = coverage.getUntilOffset();
                before.set(coverage.getPartition(), query.backwards() ? until : from);
                after.set(coverage.getPartition(), query.backwards() ? from : until);
                LargeHoles holes = HolesCodec.decode(coverage.getLargeHoles());
                covered += holes.recordsBetween(from, until);
                remaining += query.backwards()
                        ? holes.recordsBetween(coverage.getLowWatermark(), from)
                        : holes.recordsBetween(until, PartitionSearch.endOf(coverage));
            }
        }
        return new Result.Ok<>(response.addAllRecords(matches.toList())
                .setStartCursor(before.toText())
                .setCursor(after.toText())
                .setComplete(
                        remaining == 0 && coverages.values().stream().allMatch(PartitionCoverage.Builder::getReached))
                .setCoveredRecords(covered)
                .setRemainingRecords(remaining)
                .setScannedBytes(scannedBytes)
                .build());
    }
}

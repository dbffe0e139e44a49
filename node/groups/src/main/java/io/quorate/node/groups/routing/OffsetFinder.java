/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.groups.routing;

import io.quorate.node.api.FoundOffset;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.cluster.coordinator.Gather;
import io.quorate.node.cluster.coordinator.TopicCatalog;
import io.quorate.node.cluster.metadata.MetadataLimits;
import io.quorate.node.cluster.metadata.TopicState;
import io.quorate.node.cluster.service.NodeContext;
import io.quorate.node.groups.api.GroupOffsets.Position;
import io.quorate.node.groups.routing.GroupQuestions.FindOffsets;
import io.quorate.node.groups.routing.GroupQuestions.Place;
import io.quorate.raft.log.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Asks the leaders of partitions for marks and offsets, with one question to each node. Event loop only. */
final class OffsetFinder {
    /** Limits the memory of all searches under way. */
    private static final int MAX_PLACES = 8 * MetadataLimits.MAX_PARTITIONS_PER_REQUEST;

    /** For this long a partition without an answer is asked for again. That covers an election. */
    private static final long PATIENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private static final long PAUSE_MILLIS = 50;

    /** A search by time may read the disk. */
    private static final long MILLIS_PER_TIME = 10;

    private final NodeContext node;
    private final TopicCatalog catalog;
    private int underWay;

    OffsetFinder(NodeContext node, TopicCatalog catalog) {
        this.node = node;
        this.catalog = catalog;
    }

    /** Adds marks that cover every acknowledged record. A partition whose leader does not answer gets none. */
    void addMarks(List<Position> positions, Consumer<Result<List<Position>>> answer) {
        find(
                endsOf(positions.stream()),
                true,
                result -> answer.accept(result.map(found -> withMarks(positions, found))));
    }

    /** Answers whether a partition of the topic has a record. It refuses if only a silent leader could tell. */
    void hasRecords(TopicState topic, Consumer<Result<Boolean>> answer) {
        List<Place> ends = topic.partitions().stream()
                .map(partition -> new Place(partition.groupId(), Place.END))
                .toList();
        find(
                ends,
                true,
                result -> answer.accept(result.flatMap(found -> {
                    boolean any = found.values().stream()
                            .map(FoundOffset::marks)
                            .anyMatch(marks -> marks.highWatermark() > marks.lowWatermark());
                    return any || found.size() == ends.size()
                            ? new Result.Ok<>(any)
                            : new Result.Refused<>(Refusal.of(
                                            Reason.NO_LEADER,
                                            "it is not known whether topic \"" + topic.name()
                                                    + "\" has records, because " + (ends.size() - found.size())
                                                    + " of its partitions do not answer")
                                    .retryAfter(PAUSE_MILLIS));
                })));
    }

    private static List<Place> endsOf(Stream<Position> positions) {
        return positions
                .map(position -> new Place(position.partition().groupId(), Place.END))
                .distinct()
                .toList();
    }

    private static List<Position> withMarks(List<Position> positions, Map<Long, FoundOffset> found) {
        return positions.stream()
                .map(position -> position.withMarks(
                        Optional.ofNullable(found.get(position.partition().groupId()))
                                .map(FoundOffset::marks)))
                .toList();
    }

    /** See {@link FindOffsets}. */
    void find(List<Place> places, boolean confirmed, Consumer<Result<Map<Long, FoundOffset>>> answer) {
        if (underWay + places.size() > MAX_PLACES) {
            answer.accept(new Result.Refused<>(Refusal.of(
                            Reason.OVERLOADED,
                            "this node is looking up " + underWay + " partitions for groups, the limit is " + MAX_PLACES
                                    + "; send fewer requests at once")
                    .retryAfter(PAUSE_MILLIS)));
            return;
        }
        underWay += places.size();
        new Search(confirmed, found -> {
                    underWay -= places.size();
                    answer.accept(new Result.Ok<>(found));
                })
                .ask(places);
    }

    private final class Search {
        private final boolean confirmed;
        private final Consumer<Map<Long, FoundOffset>> then;
        private final Map<Long, FoundOffset> found = new TreeMap<>();
        private final long begunNanos = node.loop().clock().nanoTime();

        Search(boolean confirmed, Consumer<Map<Long, FoundOffset>> then) {
            this.confirmed = confirmed;
            this.then = then;
        }

        void ask(List<Place> places) {
            Map<NodeId, List<Place>> byLeader = new TreeMap<>();
            for (Place place : places) {
                catalog.name(place.partition())
                        .map(LocalLeaders::nameOf)
                        .flatMap(node.locator()::leaderOf)
                        .ifPresent(leader -> byLeader.computeIfAbsent(leader, first -> new ArrayList<>())
                                .add(place));
            }
            Gather.all(byLeader.entrySet(), this::askNode, results -> {
                results.forEach(result -> result.ifOkOrElse(found::putAll, unanswered -> {}));
                goOn(places.stream()
                        .filter(place -> !found.containsKey(place.partition()))
                        .toList());
            });
        }

        private void askNode(Map.Entry<NodeId, List<Place>> ofNode, Consumer<Result<Map<Long, FoundOffset>>> answer) {
            long times = ofNode.getValue().stream()
                    .filter(place -> place.timeMillis() != Place.END)
                    .count();
            node.questions()
                    .ask(
                            ofNode.getKey(),
                            new FindOffsets(confirmed, ofNode.getValue()),
                            times * MILLIS_PER_TIME,
                            answer);
        }

        private void goOn(List<Place> missing) {
            if (missing.isEmpty() || node.loop().clock().nanoTime() - begunNanos >= PATIENCE_NANOS) {
                then.accept(found);
            } else {
                node.loop().schedule(TimeUnit.MILLISECONDS.toNanos(PAUSE_MILLIS), () -> ask(missing));
            }
        }
    }
}

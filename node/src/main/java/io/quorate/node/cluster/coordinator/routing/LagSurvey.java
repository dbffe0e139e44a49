/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.coordinator.routing;

import static java.util.Objects.requireNonNull;

import io.quorate.node.api.FoundOffset;
import io.quorate.node.api.GroupDescription.Summary;
import io.quorate.node.api.GroupOffsets;
import io.quorate.node.api.GroupOffsets.Position;
import io.quorate.node.api.Result;
import io.quorate.node.cluster.coordinator.Coordinator;
import io.quorate.node.cluster.coordinator.GroupReports;
import io.quorate.node.cluster.coordinator.TopicCatalog;
import io.quorate.node.cluster.coordinator.runtime.CoordinatorRuntime;
import io.quorate.node.replication.group.ReplicaObserver;
import io.quorate.node.replication.group.ReplicaObserver.GroupGauge;
import io.quorate.node.seam.EventLoop;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/** Measures members and lag of the groups that this node coordinates, for its metrics. Event loop only. */
final class LagSurvey {
    private final EventLoop loop;
    private final CoordinatorRuntime<Coordinator> coordinators;
    private final TopicCatalog catalog;
    private final OffsetFinder finder;
    private final ReplicaObserver observer;
    private boolean running;

    LagSurvey(
            EventLoop loop,
            CoordinatorRuntime<Coordinator> coordinators,
            TopicCatalog catalog,
            OffsetFinder finder,
            ReplicaObserver observer) {
        this.loop = loop;
        this.coordinators = coordinators;
        this.catalog = catalog;
        this.finder = finder;
        this.observer = observer;
    }

    void run() {
        if (!running) {
            running = true;
            next(coordinators.serving().keySet().iterator(), new ArrayList<>());
        }
    }

    /** Takes one coordinator at a time, so that the event loop is free in between. */
    private void next(Iterator<Integer> partitions, List<GroupGauge> gauges) {
        if (!partitions.hasNext()) {
            running = false;
            observer.onGroupsMeasured(gauges);
        } else if (coordinators.coordinator(partitions.next()) instanceof Result.Ok<Coordinator> led) {
            measure(led.value().unconfirmed(), gauges, () -> loop.execute(() -> next(partitions, gauges)));
        } else {
            next(partitions, gauges);
        }
    }

    private void measure(GroupReports reports, List<GroupGauge> gauges, Runnable then) {
        Map<Summary, SortedMap<String, List<Position>>> groups = new LinkedHashMap<>();
        reports.list().forEach(group -> groups.put(group, reports.committedByTopic(group.name())));
        Map<String, List<Position>> unread = new TreeMap<>();
        groups.values()
                .forEach(topics -> topics.keySet().forEach(topic -> unread.computeIfAbsent(topic, this::unreadOf)));
        // Unconfirmed marks leave idle partitions idle.
        finder.find(OffsetFinder.endsOf(unread.values().stream().flatMap(List::stream)), false, result -> {
            Map<Long, FoundOffset> found =
                    result instanceof Result.Ok<Map<Long, FoundOffset>> marks ? marks.value() : Map.of();
            Map<String, OptionalLong> kept = new TreeMap<>();
            unread.forEach((topic, positions) -> kept.put(topic, lag(positions, found)));
            groups.forEach((group, topics) -> {
                SortedMap<String, OptionalLong> lags = new TreeMap<>();
                topics.forEach((topic, committed) ->
                        lags.put(topic, lagInTopic(requireNonNull(kept.get(topic)), committed, found)));
                gauges.add(new GroupGauge(group.name(), group.members(), lags));
            });
            then.run();
        });
    }

    private List<Position> unreadOf(String topic) {
        return catalog.partitionsOf(topic).stream().map(GroupReports::unused).toList();
    }

    /**
     * Starts from the lag of a group without offsets, and corrects it where this group has one. So the work grows with
     * the number of offsets, and not with that of groups times partitions.
     */
    private static OptionalLong lagInTopic(OptionalLong kept, List<Position> committed, Map<Long, FoundOffset> found) {
        if (kept.isEmpty()) {
            return kept;
        }
        List<Position> unread = committed.stream()
                .map(position -> GroupReports.unused(position.partition()))
                .toList();
        return OptionalLong.of(kept.getAsLong()
                - lag(unread, found).orElseThrow()
                + lag(committed, found).orElseThrow());
    }

    private static OptionalLong lag(List<Position> positions, Map<Long, FoundOffset> found) {
        return GroupOffsets.sumOfLags(OffsetFinder.withMarks(positions, found).stream()
                .map(Position::lag)
                .toList());
    }
}

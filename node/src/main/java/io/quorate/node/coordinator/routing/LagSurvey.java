/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.coordinator.routing;

import io.quorate.node.api.FoundOffset;
import io.quorate.node.api.GroupDescription.Summary;
import io.quorate.node.api.GroupOffsets.Position;
import io.quorate.node.api.Result;
import io.quorate.node.coordinator.Coordinator;
import io.quorate.node.coordinator.CoordinatorReplica;
import io.quorate.node.coordinator.GroupReports;
import io.quorate.node.group.ReplicaObserver;
import io.quorate.node.group.ReplicaObserver.GroupGauge;
import io.quorate.node.seam.EventLoop;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/** Measures members and lag of the groups that this node coordinates, for its metrics. Event loop only. */
final class LagSurvey {
    private final EventLoop loop;
    private final LocalLeaders local;
    private final OffsetFinder finder;
    private final ReplicaObserver observer;
    private boolean running;

    LagSurvey(EventLoop loop, LocalLeaders local, OffsetFinder finder, ReplicaObserver observer) {
        this.loop = loop;
        this.local = local;
        this.finder = finder;
        this.observer = observer;
    }

    void run() {
        if (!running) {
            running = true;
            next(local.replicas().iterator(), new ArrayList<>());
        }
    }

    /** Takes one coordinator at a time, so that the event loop is free in between. */
    private void next(Iterator<CoordinatorReplica> replicas, List<GroupGauge> gauges) {
        if (!replicas.hasNext()) {
            running = false;
            observer.onGroupsMeasured(gauges);
        } else if (replicas.next().coordinator() instanceof Result.Ok<Coordinator> led) {
            measure(led.value().unconfirmed(), gauges, () -> loop.execute(() -> next(replicas, gauges)));
        } else {
            next(replicas, gauges);
        }
    }

    private void measure(GroupReports reports, List<GroupGauge> gauges, Runnable then) {
        Map<Summary, List<Position>> groups = new LinkedHashMap<>();
        reports.list().forEach(group -> groups.put(group, reports.positionsInUse(group.name())));
        // Unconfirmed marks leave idle partitions idle.
        finder.find(OffsetFinder.endsOf(groups.values().stream().flatMap(List::stream)), false, result -> {
            Map<Long, FoundOffset> found =
                    result instanceof Result.Ok<Map<Long, FoundOffset>> marks ? marks.value() : Map.of();
            groups.forEach((group, positions) -> gauges.add(
                    new GroupGauge(group.name(), group.members(), lag(OffsetFinder.withMarks(positions, found)))));
            then.run();
        });
    }

    /** A sum without some partitions would look like progress, so there is none then. */
    private static OptionalLong lag(List<Position> positions) {
        return positions.stream().anyMatch(position -> position.lag().isEmpty())
                ? OptionalLong.empty()
                : OptionalLong.of(positions.stream()
                        .mapToLong(position -> position.lag().orElseThrow())
                        .sum());
    }
}

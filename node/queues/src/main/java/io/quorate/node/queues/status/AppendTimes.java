/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.queues.status;

import io.quorate.node.replication.hosting.ReplicaReports;
import io.quorate.node.seam.EventLoop;
import io.quorate.node.seam.GuardedLoop;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Finds and remembers when records were appended, so that a queue which stands still costs no further reads. Event loop only.
 */
final class AppendTimes {
    /** Leaves half of an asker's patience for the way. */
    private static final long BUDGET_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** Limits the memory of the searches that wait for a disk or a bucket which hangs. */
    private static final int MAX_LOOKUPS = 64;

    /** @param generation the leader's, because an offset may get another record after a break */
    record Place(long groupId, long generation, long offset) {}

    private final ReplicaReports reports;
    private final Map<Place, Long> known = new LinkedHashMap<>();
    private int lookups;

    AppendTimes(ReplicaReports reports) {
        this.reports = reports;
    }

    /** Looks up one place at a time, so that readers get their turns. The answer lacks those that were not found in time. */
    void find(GuardedLoop loop, Set<Place> places, Consumer<Map<Place, Long>> answer) {
        new Search(loop, places.iterator(), answer).next();
    }

    void forgetAllBut(Set<Place> places) {
        known.keySet().retainAll(places);
    }

    private final class Search {
        private final GuardedLoop loop;
        private final Iterator<Place> places;
        private final Consumer<Map<Place, Long>> answer;
        private final Map<Place, Long> found = new LinkedHashMap<>();
        private final EventLoop.Timer deadline;
        private boolean isLate;

        Search(GuardedLoop loop, Iterator<Place> places, Consumer<Map<Place, Long>> answer) {
            this.loop = loop;
            this.places = places;
            this.answer = answer;
            deadline = loop.schedule(BUDGET_NANOS, () -> {
                isLate = true;
                next();
            });
        }

        void next() {
            while (places.hasNext()) {
                Place place = places.next();
                Long millis = known.get(place);
                if (millis != null) {
                    found.put(place, millis);
                } else if (!isLate && lookups < MAX_LOOKUPS) {
                    lookups++;
                    // The answer runs as a task of the search, so that a bug in it does not fail the replica.
                    reports.findAppendTime(
                            place.groupId(), place.offset(), time -> loop.execute(() -> take(place, time)));
                    return;
                }
            }
            deadline.cancel();
            answer.accept(found);
        }

        private void take(Place place, OptionalLong time) {
            lookups--;
            time.ifPresent(millis -> known.put(place, millis));
            if (!isLate) {
                time.ifPresent(millis -> found.put(place, millis));
                next();
            }
        }
    }
}

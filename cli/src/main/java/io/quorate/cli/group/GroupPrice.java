/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.group;

import static io.quorate.cli.base.Confirmation.count;

import io.quorate.client.QuorateException;
import io.quorate.client.consumer.GroupPosition;
import io.quorate.client.consumer.TopicPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** Says what a group loses with its offsets. Each method returns no sentence if it loses nothing. */
final class GroupPrice {
    private GroupPrice() {}

    static List<String> ofDeletion(String group, List<GroupPosition> positions) {
        List<GroupPosition> committed =
                positions.stream().filter(at -> at.commit().isPresent()).toList();
        if (committed.isEmpty()) {
            return List.of();
        }
        long waiting = committed.stream().mapToLong(at -> at.lag().orElse(0)).sum();
        return List.of("this deletes the offsets of " + group + " in " + count(committed.size(), "partition")
                + ", for good; its next member either skips the " + count(waiting, "waiting record")
                + ", or reads everything again" + notCounted(committed));
    }

    static List<String> ofReset(String group, List<GroupPosition> before, List<GroupPosition> after) {
        Map<TopicPartition, Long> earlier = new HashMap<>();
        before.forEach(at -> earlier.put(at.partition(), placeOf(at)));
        long skipped = 0;
        long repeated = 0;
        for (GroupPosition at : after) {
            long step = kept(placeOf(at), at) - kept(earlier.getOrDefault(at.partition(), 0L), at);
            skipped += Math.max(0, step);
            repeated += Math.max(0, -step);
        }
        List<String> effects = new ArrayList<>();
        if (skipped > 0) {
            effects.add("skip " + count(skipped, "record"));
        }
        if (repeated > 0) {
            effects.add("read " + count(repeated, "record") + " again");
        }
        return effects.isEmpty() ? List.of() : List.of("this makes " + group + " " + String.join(" and ", effects));
    }

    /** A user may have the right to make a change without the rights to count. */
    static List<String> orUncounted(Supplier<List<String>> price, String change) {
        try {
            return price.get();
        } catch (QuorateException e) {
            if (e.kind() != QuorateException.Kind.PERMISSION_DENIED) {
                throw e;
            }
            return List.of(change + "; this user may not count the records that it affects");
        }
    }

    /** The committed offset plus the large holes after it, which the lag leaves out. So two places differ by records. */
    private static long placeOf(GroupPosition at) {
        return at.lag().isPresent() && at.highWatermark().isPresent()
                ? at.highWatermark().getAsLong() - at.lag().getAsLong()
                : at.commit().map(GroupPosition.Commit::offset).orElse(0L);
    }

    /** The nearest offset within the log. Records that are trimmed or not yet written are neither skipped nor repeated. */
    private static long kept(long offset, GroupPosition at) {
        return Math.max(
                at.lowWatermark().orElse(0), Math.min(offset, at.highWatermark().orElse(Long.MAX_VALUE)));
    }

    private static String notCounted(List<GroupPosition> positions) {
        long silent = positions.stream().filter(at -> at.lag().isEmpty()).count();
        return silent == 0 ? "" : "; more may wait, since " + count(silent, "partition") + " could not be counted";
    }
}

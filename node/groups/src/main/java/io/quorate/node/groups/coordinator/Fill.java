/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.groups.coordinator;

import io.quorate.node.cluster.namespace.FairShare;
import io.quorate.node.cluster.namespace.PrefixCounts;
import io.quorate.node.groups.api.GroupApi;
import io.quorate.node.groups.state.Group;
import io.quorate.node.groups.state.Usage.Limit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * How much of one limit a coordinator uses.
 *
 * @param partition the coordinator's, in the internal topic
 * @param isShared whether namespaces exist, so that each has only its share
 * @param groups a live view, as is {@code held}, sorted by name; read both only on the event loop
 */
public record Fill(int partition, Limit limit, PrefixCounts held, boolean isShared, int max, Collection<Group> groups) {
    /** A beginning of names is worth naming if its groups use one part in this many. */
    private static final int PARTS = 4;

    /** Idle groups make room from here on. At the limit itself, clients would be refused until they have gone. */
    private static final int FULL_PERCENT = 90;

    /** The largest holder is refused first, so its share counts if there are shares. */
    public double ratio() {
        long largest = held.largest().stream().mapToLong(held::of).max().orElse(0);
        return Math.max(
                (double) held.total() / max,
                isShared ? (double) largest / FairShare.most(max, held.total() - largest) : 0);
    }

    boolean isFull() {
        return ratio() >= FULL_PERCENT / 100.0;
    }

    /**
     * Returns the groups that must go, so that the coordinator is no longer full. Where namespaces exist, only one that has
     * filled its own share loses groups.
     *
     * @param idle the groups that may go, the first to go first
     */
    List<Group> surplus(List<Group> idle) {
        List<Group> surplus = new ArrayList<>();
        Map<String, Long> freed = new TreeMap<>();
        long total = held.total();
        for (Group group : idle) {
            long own = held.of(group.prefix()) - freed.getOrDefault(group.prefix(), 0L);
            long most = isShared ? FairShare.most(max, total - own) : max;
            long uses = own * 100 >= most * FULL_PERCENT ? group.uses(limit) : 0;
            if (uses > 0) {
                surplus.add(group);
                freed.merge(group.prefix(), uses, Long::sum);
                total -= uses;
            }
        }
        return surplus;
    }

    /**
     * Names the limit, the groups that fill it, and the cure.
     *
     * @param near how many coordinators of the node are near this limit, with this one
     */
    public String warning(long near) {
        List<Group> users =
                groups.stream().filter(group -> group.uses(limit) > 0).toList();
        String prefix = commonBeginning(users);
        List<Group> family =
                users.stream().filter(group -> group.name().startsWith(prefix)).toList();
        String state = GroupApi.TOPIC + "/" + partition + " has " + held.total() + " of at most " + max + " "
                + limit.things()
                + (near > 1 ? ", and is the fullest of " + near + " partitions near that limit on this node" : "")
                + "; from " + FULL_PERCENT + " % on it deletes groups that have been idle for a week"
                + "; a full partition refuses each commit or join that needs more; "
                + (isShared ? held.describeShares() + "; " : "");
        if (prefix.isEmpty() || family.size() == 1) {
            List<String> largest = users.stream()
                    .sorted(Comparator.comparingLong(group -> -group.uses(limit)))
                    .limit(3)
                    .map(group -> "\"" + group.name() + "\" has " + group.uses(limit))
                    .toList();
            return state
                    + (limit == Limit.GROUPS || largest.isEmpty() ? "" : "group " + String.join(", ", largest) + "; ")
                    + "stop and delete groups that are not needed";
        }
        long share = family.stream().mapToLong(group -> group.uses(limit)).sum();
        long empty = family.stream().filter(group -> group.members().isEmpty()).count();
        return state + family.size() + " of its groups begin with \"" + prefix + "\""
                + (limit == Limit.GROUPS ? "" : " and have " + share)
                + (empty == 0
                        ? "; stop those that are not needed"
                        : "; " + empty
                                + " of them have no member, and `quorate group delete --prefix` deletes such groups and their offsets for good");
    }

    /** Returns the longest beginning whose groups have a large share. Names with a common beginning are neighbours. */
    private String commonBeginning(List<Group> sorted) {
        long[] uses = sorted.stream().mapToLong(group -> group.uses(limit)).toArray();
        String longest = "";
        long share = 0;
        for (int first = 0, last = 0; last < uses.length; last++) {
            share += uses[last];
            for (; first <= last && share * PARTS >= held.total(); share -= uses[first++]) {
                String common =
                        common(sorted.get(first).name(), sorted.get(last).name());
                longest = common.length() > longest.length() ? common : longest;
            }
        }
        // Counters and times share their first digits by chance.
        return longest.replaceFirst("\\d+$", "");
    }

    private static String common(String one, String other) {
        int at = 0;
        while (at < Math.min(one.length(), other.length()) && one.codePointAt(at) == other.codePointAt(at)) {
            at += Character.charCount(one.codePointAt(at));
        }
        return one.substring(0, at);
    }
}

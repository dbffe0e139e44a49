/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.consumer;

import static io.quorate.sim.invariant.Violation.require;

import io.quorate.sim.invariant.Invariant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;

/** Checks, from the members' side, that each partition of a consumer group has one owner at a time. */
final class OwnerChecker {
    private final LongSupplier nowNanos;
    private final LongPredicate isGone;
    private final List<Lease> leases = new ArrayList<>();
    /** All owners of each partition, by the partition's group id and then by token. */
    private final Map<Long, TreeMap<Long, Lease>> owners = new TreeMap<>();

    /** @param isGone whether the topic of a group id may be deleted; nothing is promised about it then */
    OwnerChecker(LongSupplier nowNanos, LongPredicate isGone) {
        this.nowNanos = nowNanos;
        this.isGone = isGone;
    }

    Lease newLease(String memberId) {
        Lease lease = new Lease(memberId);
        leases.add(lease);
        return lease;
    }

    /** A member has got partitions or more time. Only then can a second owner appear. */
    void onRenewed(Lease lease) {
        lease.tokens().forEach((groupId, token) -> {
            if (!isGone.test(groupId)) {
                Lease first = ownersOf(groupId).computeIfAbsent(token, _ -> lease);
                require(
                        first == lease,
                        Invariant.ONE_OWNER_AT_A_TIME,
                        "%s and %s both got g%d with token %d",
                        first,
                        lease,
                        groupId,
                        token);
                requireThatOnlyTheLatestWorks(groupId);
            }
        });
    }

    private void requireThatOnlyTheLatestWorks(long groupId) {
        Map.Entry<Long, Lease> latest = ownersOf(groupId).lastEntry();
        ownersOf(groupId)
                .headMap(latest.getKey())
                .forEach((token, former) -> require(
                        !isValid(former) || !token.equals(former.tokens().get(groupId)),
                        Invariant.ONE_OWNER_AT_A_TIME,
                        "%s got g%d with token %d, while %s may work on it with token %d",
                        latest.getValue(),
                        groupId,
                        latest.getKey(),
                        former,
                        token));
    }

    /** The coordinator says that it does not know this member. */
    void onUnknown(Lease lease) {
        require(
                !isValid(lease),
                Invariant.NOTHING_EXPIRES_UNDER_A_MEMBER,
                "%s was removed before the end of its lease",
                lease);
    }

    /** Whether any member has heard of a later token for the partition. */
    boolean isSuperseded(long groupId, long token) {
        return ownersOf(groupId).higherKey(token) != null;
    }

    /** Whether another member has heard of a later token for the partition. */
    boolean hasPassedOn(Lease from, long groupId, long token) {
        return ownersOf(groupId).tailMap(token, false).values().stream().anyMatch(later -> later != from);
    }

    boolean isValid(Lease lease) {
        return lease.covers(nowNanos.getAsLong(), nowNanos.getAsLong());
    }

    /** A member that has surely been in the group from this time until now. */
    Optional<Lease> memberSince(long nanos) {
        return leases.stream()
                .filter(lease -> lease.covers(nanos, nowNanos.getAsLong()))
                .findFirst();
    }

    private TreeMap<Long, Lease> ownersOf(long groupId) {
        return owners.computeIfAbsent(groupId, _ -> new TreeMap<>());
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.compaction;

import io.quorate.node.replication.base.HeldBase;
import io.quorate.node.replication.base.Manifest;
import io.quorate.node.replication.base.StepName;
import io.quorate.node.replication.group.MemberId;
import io.quorate.node.replication.replica.Replica;
import io.quorate.node.replication.replica.ReplicaContext;
import io.quorate.node.seam.PeerMessage.BaseId;
import io.quorate.node.seam.PeerMessage.BaseStatus;
import io.quorate.raft.log.NodeId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Remembers which bases the other members of a group have reported in the present term. Event loop only. */
final class Members {
    /** A member that makes no progress for this many election timeouts delays no sweep. */
    private static final int PATIENCE = 10;

    private static final class Heard {
        BaseStatus status;
        long progressNanos;

        /** The least that it has lacked of this replica's base. A copy that fails and starts again is no progress. */
        long lackingBytes = Long.MAX_VALUE;

        Heard(BaseStatus status, long nowNanos) {
            this.status = status;
            this.progressNanos = nowNanos;
        }
    }

    private final Replica replica;

    /** By {@link MemberId}. */
    private final Map<NodeId, Heard> heard = new TreeMap<>();

    private long term = -1;
    private long sinceNanos;

    Members(Replica replica) {
        this.replica = replica;
    }

    static BaseId idOf(Manifest manifest) {
        StepName name = manifest.name();
        return new BaseId(manifest.floor(), name.generation(), name.number(), name.random());
    }

    private static StepName nameOf(BaseId id) {
        return new StepName(id.generation(), id.number(), id.random());
    }

    long nowNanos() {
        return replica.context().loop().clock().nanoTime();
    }

    long electionNanos() {
        ReplicaContext context = replica.context();
        return 1_000_000L
                * context.raft().electionTimeoutTicks()
                * context.disk().tickMillis();
    }

    long patienceNanos() {
        return PATIENCE * electionNanos();
    }

    private Map<NodeId, Heard> heard() {
        if (term != replica.core().term()) {
            term = replica.core().term();
            sinceNanos = nowNanos();
            heard.clear();
        }
        return heard;
    }

    List<NodeId> others() {
        return replica.core().membership().others(replica.core().self());
    }

    /** Whether the member's node has joined again as a new member. The old one never answers, and stays until that has a base. */
    boolean isReplaced(NodeId member) {
        return others().stream()
                .anyMatch(other -> MemberId.node(other).equals(MemberId.node(member))
                        && MemberId.tenure(other) > MemberId.tenure(member));
    }

    void hear(NodeId member, BaseStatus status) {
        Heard known = heard().computeIfAbsent(member, first -> new Heard(status, nowNanos()));
        boolean copiesOn = status.lackingBytes() > 0 && status.lackingBytes() < known.lackingBytes;
        if (status.isQueued()) {
            known.progressNanos = nowNanos();
        }
        if (copiesOn || status.base().compareTo(known.status.base()) > 0) {
            known.progressNanos = nowNanos();
            known.lackingBytes = copiesOn ? status.lackingBytes() : Long.MAX_VALUE;
        }
        known.status = status;
    }

    /** Gives the members that were up to date the time to copy the next base. */
    void onNewBase(Manifest manifest) {
        for (Heard known : heard().values()) {
            known.lackingBytes = Long.MAX_VALUE;
            if (nameOf(known.status.base()).equals(manifest.predecessor())) {
                known.progressNanos = nowNanos();
            }
        }
    }

    Optional<BaseStatus> statusOf(NodeId member) {
        return Optional.ofNullable(heard().get(member)).map(known -> known.status);
    }

    /** Whether the member has confirmed the base that this replica holds. */
    boolean hasSameBase(NodeId member) {
        HeldBase own = replica.base();
        return statusOf(member)
                .filter(status -> status.floor() == own.floor() && status.base().equals(idOf(own.manifest())))
                .isPresent();
    }

    /**
     * Whether a member knows of no damage, and may have all records below this leader's floor. One that has a lower floor
     * and needs a snapshot has not: it waits for this leader's base.
     */
    boolean mayHaveAllRecords(NodeId member) {
        long firstIndex = replica.core().terms().firstIndex();
        boolean needsSnapshot = replica.core().followers().stream()
                .anyMatch(follower -> follower.follower().equals(member)
                        && (follower.installing() || follower.nextIndex() < firstIndex));
        return statusOf(member)
                .filter(status -> status.base().floor() == status.floor())
                .filter(status -> status.floor() >= replica.base().floor() || !needsSnapshot)
                .isPresent();
    }

    /** The highest floor of a member whose base is damaged or lost; 0 if there is none. */
    long highestDamagedFloor() {
        return others().stream()
                .flatMap(member -> statusOf(member).stream())
                .filter(status -> status.base().equals(BaseId.NONE))
                .mapToLong(BaseStatus::floor)
                .max()
                .orElse(0);
    }

    boolean isHeldByMajority() {
        return replica.core()
                .membership()
                .hasQuorum(member -> member.equals(replica.core().self()) || hasSameBase(member));
    }

    boolean makesProgress(NodeId member) {
        Heard known = heard().get(member);
        return nowNanos() - (known == null ? sinceNanos : known.progressNanos) < patienceNanos();
    }

    /** Whether a member may still report a newer base, on which a new leader should build. */
    boolean awaitsReport() {
        return others().stream().anyMatch(member -> statusOf(member).isEmpty() && makesProgress(member));
    }

    /** The members that lack this replica's base, and make progress. */
    List<NodeId> awaited() {
        return others().stream()
                .filter(member -> !hasSameBase(member) && makesProgress(member))
                .toList();
    }

    /** Those of the {@link #awaited} members that lack more than the last step. */
    List<NodeId> farBehind() {
        StepName before = replica.base().manifest().predecessor();
        return awaited().stream()
                .filter(member -> statusOf(member)
                        .filter(status -> nameOf(status.base()).equals(before))
                        .isEmpty())
                .toList();
    }

    /** The members that have not confirmed a sweep up to this offset. */
    List<NodeId> notSweptTo(long offset) {
        return others().stream()
                .filter(member -> statusOf(member)
                        .filter(status -> status.sweptOffset() >= offset)
                        .isEmpty())
                .toList();
    }
}

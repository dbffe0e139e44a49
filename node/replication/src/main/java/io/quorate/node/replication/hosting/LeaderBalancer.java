/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.hosting;

import static io.quorate.node.replication.replica.ReplicaPeers.isCloseBehind;

import io.quorate.node.api.ClusterChange;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.replication.disk.DiskWatch;
import io.quorate.node.replication.group.MemberId;
import io.quorate.node.replication.partition.PartitionReplica;
import io.quorate.node.replication.replica.Replica;
import io.quorate.node.replication.replica.ReplicaContext;
import io.quorate.node.seam.EventLoop;
import io.quorate.node.seam.GuardedLoop;
import io.quorate.raft.FollowerStatus;
import io.quorate.raft.RaftCore;
import io.quorate.raft.TransferResult;
import io.quorate.raft.log.NodeId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Hands leaderships to other nodes: to each group's preferred leader while this node runs, and to any fit replica
 * while this node is drained or before it stops. A drained node still campaigns, because its log may be the only one
 * that can win. It then hands the group on.
 *
 * <p>A hand-over costs the group's writers about a round trip, and a failed one costs an election timeout. So a running
 * node hands over only a small part of its groups at a time. The target must respond, have all committed entries and
 * have a fit disk.
 *
 * <p>Constants ending in {@code _TIMEOUTS} are in minimum election timeouts. Event loop only.
 */
public final class LeaderBalancer {
    /** Time between two rounds of hand-overs of a running node. */
    static final int PAUSE_TIMEOUTS = 2;
    /** How long this node leads a group before it hands it to the preferred leader. */
    static final int SETTLED_TIMEOUTS = 10;
    /** How long a group is left alone after a failed hand-over. */
    static final int BACKOFF_TIMEOUTS = 100;
    /** How long a stopping node waits for the next of its groups to get a new leader. */
    static final int TAKEOVER_TIMEOUTS = 2;
    /** How long a stopping node waits for the new leaders to serve the writers that it has redirected. */
    static final int REDIRECT_TIMEOUTS = 1;
    /** How many groups a stopping node hands over at a time, at least. So few are as fast as a single one. */
    static final int WINDOW = 8;

    /** A node hands over one more group at a time for each this many that it leads. */
    private static final int GROUPS_PER_HANDOVER = 32;
    /** After this time a stopping node hands over all remaining groups at once, so that the stop ends in time. */
    private static final long ALL_AT_ONCE_AFTER_MILLIS = 3_000;
    /** How often a stopping node checks its hand-overs. */
    private static final long POLL_NANOS = 2_000_000;

    /**
     * A group's member on this node.
     *
     * @param preferred the node of the group's preferred leader; empty if there is no preference
     * @param hasAllRecords see {@link HostedReplica#hasAllRecords}
     * @param wouldLeadWorse see {@link HostedReplica#wouldLeadWorse}
     */
    record Member(
            Replica replica,
            Optional<NodeId> preferred,
            Predicate<NodeId> hasAllRecords,
            Predicate<NodeId> wouldLeadWorse) {
        Member(Replica replica, Optional<NodeId> preferred) {
            this(replica, preferred, member -> true, member -> false);
        }

        boolean leads() {
            return replica.isRunning()
                    && replica.core().role() == RaftCore.Role.LEADER
                    && replica.core().membership().voters().size() > 1;
        }
    }

    /** One leadership of this node. Times are in ticks. */
    private static final class Leadership {
        final long term;
        final long since;
        long retryAt;

        Leadership(long term, long since) {
            this.term = term;
            this.since = since;
        }
    }

    private final NodeId self;
    private final GuardedLoop loop;
    private final DiskWatch disk;
    private final Supplier<List<Member>> members;
    private final LongSupplier changes;
    private final Predicate<NodeId> isDrained;
    private final int electionTimeoutTicks;
    private final SortedMap<Long, Leadership> led = new TreeMap<>();
    /** Ticks since the start. */
    private long now;

    private long nextCheck;
    /** How many groups were ready for their preferred leader in the last round. */
    private int readyBefore;
    /** The value of {@link #changes} when this node last led only groups that prefer it. */
    private long balancedAt = -1;

    /** The hand-overs of all groups, while they are under way. Those before a stop stay. */
    private Optional<Departure> departure = Optional.empty();

    private boolean wasDrained;

    /**
     * @param members the current members on this node
     * @param changes a counter that rises whenever a leadership of this node or a preference may have changed
     */
    LeaderBalancer(
            ReplicaContext context, Supplier<List<Member>> members, LongSupplier changes, Predicate<NodeId> isDrained) {
        this.isDrained = isDrained;
        this.changes = changes;
        this.self = context.self();
        this.loop = context.loop();
        this.disk = context.disk();
        this.members = members;
        this.electionTimeoutTicks = context.raft().electionTimeoutTicks();
    }

    /** Call once per tick, after the ticks of the replicas. */
    public void tick() {
        now++;
        boolean drained = isDrained.test(self);
        if (departure.isEmpty() && (now >= nextCheck || drained && !wasDrained)) {
            nextCheck = now + (long) PAUSE_TIMEOUTS * electionTimeoutTicks;
            wasDrained = drained;
            if (drained) {
                depart(false, () -> departure = Optional.empty());
            } else {
                balance();
            }
        }
    }

    /**
     * Hands over all groups that this node leads and another replica can take, a few at a time. Runs
     * {@code onLeft} when the new leaders serve the redirected writers, or the time is up. Call only once.
     *
     * <p>The wait for the writers matters because a stop causes work on all nodes: connections break and members go
     * missing. That work would delay writers that have just been redirected.
     */
    public void leave(Runnable onLeft) {
        departure.ifPresent(drain -> drain.timer.cancel());
        depart(true, onLeft);
    }

    /** True from the moment that {@link #leave} is called. */
    public boolean isLeaving() {
        return departure.filter(begun -> begun.stops).isPresent();
    }

    private void depart(boolean stops, Runnable onLeft) {
        Departure begun = new Departure(stops, onLeft);
        departure = Optional.of(begun);
        begun.poll();
    }

    /** The hand-overs of a node that stops or is drained. */
    private final class Departure {
        /** A node that stops takes any successor. A drained one can wait for a good one, and is in no hurry. */
        private final boolean stops;

        private final Runnable onLeft;
        private final long allAtOnceAt;
        /** The groups that this node leads, until their turn comes. */
        private final ArrayDeque<Member> waiting = new ArrayDeque<>();
        /** By group id: the groups that are being handed over, or have no known new leader yet. */
        private final SortedMap<Long, Member> handedOver = new TreeMap<>();
        /** How many groups each node was given, to spread the leaderships evenly. */
        private final SortedMap<NodeId, Integer> given = new TreeMap<>();

        /** The members as of the tick {@link #listedAt}. */
        private List<Member> all = List.of();

        private long listedAt;
        private int window = WINDOW;
        private long waitUntil;
        private long redirectUntil;

        private EventLoop.Timer timer = () -> {};

        private Departure(boolean stops, Runnable onLeft) {
            this.stops = stops;
            this.onLeft = onLeft;
            this.allAtOnceAt = now + ALL_AT_ONCE_AFTER_MILLIS / disk.tickMillis();
            this.waitUntil = now + (long) TAKEOVER_TIMEOUTS * electionTimeoutTicks;
        }

        private void poll() {
            handedOver.values().removeIf(this::hasEnded);
            handOverWaiting();
            if (waiting.isEmpty() && (handedOver.isEmpty() || now > listedAt)) {
                listLeaderships();
                handOverWaiting();
            }
            boolean waits = !handedOver.isEmpty() ? now < waitUntil : now < redirectUntil && anyRedirectedWriters(all);
            if (waits && (stops || isDrained.test(self))) {
                timer = loop.schedule(POLL_NANOS, this::poll);
            } else {
                onLeft.run();
            }
        }

        private static boolean anyRedirectedWriters(List<Member> all) {
            return all.stream().anyMatch(member -> member.replica().hasRedirectedWriters());
        }

        /** Also finds the groups whose hand-over has failed, and those that have elected this node meanwhile. */
        private void listLeaderships() {
            all = members.get();
            listedAt = now;
            all.stream().filter(Member::leads).forEach(waiting::add);
            window = Math.max(window, waiting.size() / GROUPS_PER_HANDOVER);
        }

        private void handOverWaiting() {
            while (!waiting.isEmpty() && (handedOver.size() < window || stops && now >= allAtOnceAt)) {
                Member member = waiting.remove();
                if (member.leads() && (isUnderWay(member) || handOverToBest(member))) {
                    handedOver.put(member.replica().name().groupId(), member);
                }
            }
        }

        /** Whether a hand-over has failed or succeeded. A success gives the others more time. */
        private boolean hasEnded(Member member) {
            if (member.leads()) {
                return !isUnderWay(member);
            }
            // Wait until the new leader is known, so that clients can be redirected to it.
            if (member.replica().isRunning() && member.replica().core().leader().isEmpty()) {
                return false;
            }
            waitUntil = Math.min(now, allAtOnceAt) + (long) TAKEOVER_TIMEOUTS * electionTimeoutTicks;
            redirectUntil = Math.min(now, allAtOnceAt) + (long) REDIRECT_TIMEOUTS * electionTimeoutTicks;
            return true;
        }

        private boolean handOverToBest(Member member) {
            RaftCore core = member.replica().core();
            Optional<NodeId> best = core.followers().stream()
                    .filter(follower -> core.membership().voters().contains(follower.follower()) && isPresent(follower))
                    .filter(follower -> stops || !isOnDrainedNode(follower) && isCloseBehind(core, follower))
                    // A damaged successor would hand the lead back.
                    .filter(follower -> stops || !member.wouldLeadWorse().test(follower.follower()))
                    .max(Comparator.<FollowerStatus, Boolean>comparing(follower -> !isOnDrainedNode(follower))
                            .thenComparing(follower -> canServeAtOnce(member, follower))
                            .thenComparingLong(follower -> Math.min(follower.matchIndex(), core.commitIndex()))
                            .thenComparing(follower -> -given.getOrDefault(MemberId.node(follower.follower()), 0))
                            .thenComparingLong(FollowerStatus::matchIndex))
                    .map(FollowerStatus::follower)
                    .filter(follower -> handOver(member, follower));
            best.ifPresent(follower -> given.merge(MemberId.node(follower), 1, Integer::sum));
            return best.isPresent();
        }
    }

    /** A leader with a damaged base refuses reads until it is mended, or has handed over in turn. */
    private static boolean canServeAtOnce(Member member, FollowerStatus follower) {
        return member.hasAllRecords().test(follower.follower())
                && isCloseBehind(member.replica().core(), follower);
    }

    private boolean isOnDrainedNode(FollowerStatus follower) {
        return isDrained.test(MemberId.node(follower.follower()));
    }

    private static boolean isUnderWay(Member member) {
        return member.replica().core().transferTarget().isPresent();
    }

    private void balance() {
        if (changes.getAsLong() == balancedAt) {
            return;
        }
        int underWay = 0;
        boolean isBalanced = true;
        List<Member> misplaced = new ArrayList<>();
        SortedMap<Long, Leadership> stillLed = new TreeMap<>();
        for (Member member : members.get()) {
            isBalanced &= member.replica().core().role() != RaftCore.Role.LEADER
                    || member.preferred().orElse(self).equals(self);
            if (!member.leads()) {
                continue;
            }
            long groupId = member.replica().name().groupId();
            long term = member.replica().core().term();
            Leadership known = led.get(groupId);
            Leadership leading = known != null && known.term == term ? known : new Leadership(term, now);
            stillLed.put(groupId, leading);
            if (isUnderWay(member)) {
                underWay++;
            } else if (shouldMoveToPreferred(member, leading)) {
                misplaced.add(member);
            }
        }
        led.clear();
        led.putAll(stillLed);
        balancedAt = isBalanced ? changes.getAsLong() : -1;
        int free = Math.max(0, 1 + led.size() / GROUPS_PER_HANDOVER - underWay);
        // A node that has just started should get all its replicas going before it is given more work.
        boolean isCatchingUp = misplaced.size() > readyBefore + GROUPS_PER_HANDOVER;
        readyBefore = misplaced.size();
        if (isCatchingUp) {
            return;
        }
        for (Member member : misplaced.subList(0, Math.min(free, misplaced.size()))) {
            Objects.requireNonNull(led.get(member.replica().name().groupId())).retryAt =
                    now + (long) BACKOFF_TIMEOUTS * electionTimeoutTicks;
            follower(member, member.preferred().orElseThrow())
                    .ifPresent(preferred -> handOver(member, preferred.follower()));
        }
    }

    /** Whether it is time to hand the group to its preferred leader, and that replica is ready. */
    private boolean shouldMoveToPreferred(Member member, Leadership leading) {
        if (member.preferred().isEmpty()
                || member.preferred().get().equals(self)
                || isDrained.test(member.preferred().get())
                || now - leading.since < (long) SETTLED_TIMEOUTS * electionTimeoutTicks
                || now < leading.retryAt) {
            return false;
        }
        RaftCore core = member.replica().core();
        return follower(member, member.preferred().get())
                .filter(follower -> isPresent(follower) && follower.matchIndex() >= core.commitIndex())
                .filter(follower -> member.hasAllRecords().test(follower.follower()))
                .isPresent();
    }

    /** The voter on that node. */
    private static Optional<FollowerStatus> follower(Member member, NodeId node) {
        RaftCore core = member.replica().core();
        return core.followers().stream()
                .filter(follower -> MemberId.node(follower.follower()).equals(node)
                        && core.membership().voters().contains(follower.follower()))
                .findFirst();
    }

    /** Starts a hand-over that an operator has asked for, without the pauses of a running node. */
    static Result<ClusterChange.Accepted> handOverNow(PartitionReplica partition, NodeId preferred) {
        Replica replica = partition.replica();
        ReplicaContext context = replica.context();
        RaftCore core = replica.core();
        if (core.role() != RaftCore.Role.LEADER || !replica.isRunning()) {
            return new Result.Refused<>(context.locator().elsewhere(replica.name(), core.membership()));
        }
        Member member = new Member(replica, Optional.of(preferred));
        boolean begun = preferred.equals(context.self())
                || follower(member, preferred)
                        .filter(follower -> isPresent(
                                follower, context.disk(), context.raft().electionTimeoutTicks()))
                        .filter(follower -> isCloseBehind(core, follower))
                        .filter(follower -> core.transferTarget().equals(Optional.of(follower.follower()))
                                || handOver(member, follower.follower()))
                        .isPresent();
        String subject = "node " + preferred.value();
        return begun
                ? new Result.Ok<>(new ClusterChange.Accepted(
                        subject + " leads " + replica.name().label() + ", or is about to"))
                : new Result.Refused<>(Refusal.of(
                                Refusal.Reason.CHANGE_REFUSED,
                                subject + " cannot lead " + replica.name().label()
                                        + " now: it is down, lags or has trouble with its disk; it gets the lead by itself when it is ready")
                        .with("node", preferred.value()));
    }

    private boolean isPresent(FollowerStatus follower) {
        return isPresent(follower, disk, electionTimeoutTicks);
    }

    private static boolean isPresent(FollowerStatus follower, DiskWatch disk, int electionTimeoutTicks) {
        return follower.replicating()
                && follower.silentTicks() < electionTimeoutTicks
                && disk.isFit(follower.follower());
    }

    private static boolean handOver(Member member, NodeId target) {
        return member.replica().peers().handOver(target) instanceof TransferResult.Started;
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.fault;

import io.quorate.node.replication.group.MemberId;
import io.quorate.raft.Prng;
import io.quorate.sim.check.BaseChecker;
import io.quorate.sim.machine.SimulatedNode;
import io.quorate.sim.scenario.Fault;
import io.quorate.sim.scenario.Fault.Kind;
import io.quorate.sim.scenario.Plot;
import io.quorate.sim.scenario.SimulationOptions;
import io.quorate.sim.time.VirtualTime;
import io.quorate.sim.workload.Clients;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Chooses and schedules the faults of a {@link Plot}. */
public final class PlotFaults {
    private static final int FIRST_MILLIS = 1_200;
    private static final int LOOK_AGAIN_MILLIS = 50;
    private static final int CALM_MILLIS_MAX = 1_000;
    private static final int STRANDED_BATCHES_MAX = 250;
    private static final int STRANDED_PAST_PATIENCE_MILLIS_MAX = 600;

    /** How long a leader keeps the entries that a silent follower lacks. See {@code LogTrimmer}. */
    private static final int PATIENCE_ELECTION_TIMEOUTS = 10;

    private static final int REPLACEMENT_OPERATIONS_MAX = 24;
    private static final int CLOCK_PAUSE_MILLIS_MAX = 2_000;
    private static final long HOUR_MILLIS = 3_600_000;
    private static final long[] CLOCK_MILLIS = {HOUR_MILLIS, 5 * HOUR_MILLIS, 365 * 24 * HOUR_MILLIS};
    private static final int DOWN_MILLIS_MAX = 300;
    private static final int PAST_LEASE_MILLIS = 7_000;

    /** Even the smallest batches then fill several segments, each of which ends with a snapshot. */
    private static final int SEGMENTS_OF_BATCHES = 150;

    private static final int SNAPSHOT_MILLIS = 500;
    private static final int SLOW_FLUSH_MILLIS = 40;
    private static final int RESTART_MILLIS = 1_200;

    private final VirtualTime time;
    private final Plot plot;
    private final SimulationOptions options;
    private final Supplier<List<Integer>> leaders;
    private final List<SimulatedNode> nodes;
    private final Clients clients;
    private final BooleanSupplier grown;
    private final Prng prng;

    /** That of the last base that was to rot. Its node finds that base again when it starts. */
    private long rottenFloor;

    /**
     * @param nodes all machines, in service or not
     * @param leaders ids of the nodes that lead a partition now
     * @param grown whether a cluster that grows has its final shape
     */
    public PlotFaults(
            VirtualTime time,
            Plot plot,
            SimulationOptions options,
            List<SimulatedNode> nodes,
            Clients clients,
            Supplier<List<Integer>> leaders,
            BooleanSupplier grown,
            Prng prng) {
        this.nodes = nodes;
        this.clients = clients;
        this.grown = grown;
        this.time = time;
        this.plot = plot;
        this.options = options;
        this.leaders = leaders;
        this.prng = prng;
    }

    void start(FaultInjector injector) {
        if (!plot.fits(options)) {
            return;
        }
        PlotContext context = new PlotContext(time, options, nodes.size(), leaders, prng, injector);
        switch (plot) {
            case NONE, NEWEST_BASE_ROTS -> {}
            case LOST_ANSWERS -> after(FIRST_MILLIS, () -> restartAll(context, false));
            case OLDER_DISK -> new BackupFaults(context).older();
            case EARLIER_CLUSTER -> new BackupFaults(context).earlier();
            case LARGE_MESSAGES_LOST -> new ProgressFaults(context).narrowPaths();
            case SLOW_VOTES -> new ProgressFaults(context).slowDisks();
            case STALLED_LEADER -> new ProgressFaults(context).hangDisks();
            case CLOSED_CLUSTER -> after(prng.nextInt(CALM_MILLIS_MAX), () -> outlastLease(context));
            case DEPOSED_COORDINATOR -> new CoordinatorFaults(context, nodes, clients).depose();
            case LAGGING_COORDINATOR -> new CoordinatorFaults(context, nodes, clients).holdRegistryBack();
            case LATE_OFFSETS -> new CoordinatorFaults(context, nodes, clients).moveGroups();
            case DEPOSED_ARCHIVER -> new ArchiveFaults(context, nodes).depose();
            case GAP_IN_ARCHIVE -> new ArchiveFaults(context, nodes).leaveGap();
            case SHARED_DAMAGE -> new DamageFaults(context).start();
            case GROWN_CLUSTER -> new FounderFaults(context, grown).start();
            case STRANDED_LEADER -> after(FIRST_MILLIS, () -> strand(injector));
            case WRONG_CLOCKS -> {
                int wrong = 1 + prng.nextInt((options.nodes() - 1) / 2);
                int first = prng.nextInt(options.nodes());
                after(FIRST_MILLIS, () -> setClock(injector, first, wrong));
            }
        }
    }

    private void after(int millis, Runnable next) {
        time.schedule(1_000_000L * millis, "plot", next);
    }

    /** Waits for a leader of a partition and cuts it off. Repeats that some time after the cut has healed. */
    private void strand(FaultInjector injector) {
        List<Integer> leading = leaders.get();
        if (leading.isEmpty()) {
            after(LOOK_AGAIN_MILLIS, () -> strand(injector));
            return;
        }
        int patienceMillis = PATIENCE_ELECTION_TIMEOUTS * options.raft().electionTimeoutTicks() * options.tickMillis();
        int awayMillis = 2 * patienceMillis + prng.nextInt(STRANDED_PAST_PATIENCE_MILLIS_MAX);
        int batches = 1 + prng.nextInt(STRANDED_BATCHES_MAX);
        injector.inject(Fault.of(
                time.nowNanos(),
                Kind.STRAND,
                leading.get(prng.nextInt(leading.size())),
                batches,
                patienceMillis / 2 + prng.nextInt(patienceMillis),
                prng.nextInt(batches + 1),
                awayMillis));
        after(awayMillis + prng.nextInt(CALM_MILLIS_MAX), () -> strand(injector));
    }

    /** Keeps one node from hearing of revocations, mostly a leader, since it has the sessions. Clients still reach it. */
    private void outlastLease(PlotContext context) {
        List<Integer> leading = leaders.get();
        int node = leading.isEmpty() || prng.nextInt(3) == 0
                ? 1 + prng.nextInt(options.nodes())
                : leading.get(prng.nextInt(leading.size()));
        if (prng.nextInt(3) == 0) {
            context.inject(Kind.PAUSE, node, PAST_LEASE_MILLIS);
        } else {
            context.inject(Kind.STRAND, node, 0, 0, 0, PAST_LEASE_MILLIS);
        }
    }

    /** The slow disks give retries the time to reach a leader that has not applied its log yet. */
    private void restartAll(PlotContext context, boolean fillsSegments) {
        if (!context.injector().isActive()) {
            return;
        }
        context.inject(Kind.WRITE, fillsSegments ? SEGMENTS_OF_BATCHES : 1);
        after(SNAPSHOT_MILLIS, () -> {
            context.inject(Kind.SLOW_DISKS, SLOW_FLUSH_MILLIS, RESTART_MILLIS, 0);
            nodes.forEach(node -> context.inject(Kind.CRASH, node.id().value(), prng.nextInt(LOOK_AGAIN_MILLIS), -1));
            after(RESTART_MILLIS, () -> restartAll(context, true));
        });
    }

    /** A replica has taken a base. If the others have earlier ones, it may rot before they can copy it. */
    void onBase(FaultInjector injector, int node, long groupId) {
        if (plot != Plot.NEWEST_BASE_ROTS) {
            return;
        }
        BaseChecker bases = clients.checker().oracle(groupId).bases();
        Map<Boolean, Long> floors = new TreeMap<>();
        clients.checker()
                .replicas(groupId)
                .forEach(member -> floors.merge(
                        MemberId.node(member).value() == node,
                        bases.heldBy(member).floor(),
                        Math::max));
        long own = floors.getOrDefault(true, 0L);
        long others = floors.getOrDefault(false, 0L);
        if (others > 0 && own > Math.max(others, rottenFloor)) {
            rottenFloor = own;
            after(
                    0,
                    () -> injector.inject(Fault.of(
                            time.nowNanos(),
                            Kind.ROT_BASE,
                            node,
                            groupId,
                            prng.nextLong(),
                            prng.nextInt(DOWN_MILLIS_MAX))));
        }
    }

    /** Always picks from the same minority of nodes, so that the other clocks stay right. */
    private void setClock(FaultInjector injector, int first, int wrong) {
        int node = 1 + (first + prng.nextInt(wrong)) % options.nodes();
        long byMillis = (prng.nextInt(2) == 0 ? 1 : -1) * CLOCK_MILLIS[prng.nextInt(CLOCK_MILLIS.length)];
        if (prng.nextInt(2) == 0) {
            injector.inject(Fault.of(time.nowNanos(), Kind.CRASH, node, prng.nextInt(DOWN_MILLIS_MAX), -1));
        }
        injector.inject(Fault.of(time.nowNanos(), Kind.SET_CLOCK, node, byMillis));
        after(1 + prng.nextInt(CLOCK_PAUSE_MILLIS_MAX), () -> setClock(injector, first, wrong));
    }

    /** Whether the plot's faults are the only ones in this run. */
    boolean isAlone() {
        return plot != Plot.NONE && options.isCalm();
    }

    /** Whether the plot sets clocks. Random faults must leave the clocks alone then. */
    boolean setsClocks() {
        return plot == Plot.WRONG_CLOCKS;
    }

    /** A snapshot is about to replace a log. For a stranded leader, the power usually fails during that. */
    void onReplacement(FaultInjector injector, int node, long groupId, long lastIndex) {
        if (plot != Plot.STRANDED_LEADER || prng.nextInt(4) == 0) {
            return;
        }
        if (prng.nextInt(2) == 0) {
            // For two or three operations, the disk has the snapshot beside the log that it contradicts.
            injector.inject(Fault.of(
                    time.nowNanos(), Kind.SNAPSHOT_CRASH, node, groupId, lastIndex, prng.nextInt(DOWN_MILLIS_MAX), -1));
        } else {
            injector.inject(Fault.of(
                    time.nowNanos(),
                    Kind.DISK_CRASH,
                    node,
                    prng.nextInt(REPLACEMENT_OPERATIONS_MAX),
                    prng.nextInt(DOWN_MILLIS_MAX),
                    -1));
        }
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.fault;

import io.quorate.raft.Prng;
import io.quorate.sim.machine.SimulatedNode;
import io.quorate.sim.scenario.Fault;
import io.quorate.sim.scenario.Fault.Kind;
import io.quorate.sim.scenario.Plot;
import io.quorate.sim.scenario.SimulationOptions;
import io.quorate.sim.time.VirtualTime;
import io.quorate.sim.workload.Clients;
import java.util.List;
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

    private final VirtualTime time;
    private final Plot plot;
    private final SimulationOptions options;
    private final Supplier<List<Integer>> leaders;
    private final List<SimulatedNode> nodes;
    private final Clients clients;
    private final BooleanSupplier grown;
    private final Prng prng;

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
            case NONE -> {}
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
    void onReplacement(FaultInjector injector, int node) {
        if (plot == Plot.STRANDED_LEADER && prng.nextInt(4) > 0) {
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

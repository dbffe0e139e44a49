/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.scenario;

import io.quorate.logstore.LogStoreConfig;
import io.quorate.node.replication.disk.DiskLimits;
import io.quorate.raft.Prng;
import io.quorate.raft.RaftConfig;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The sizes, limits and fault rates of a run, drawn from its seed. Each kind of fault is turned on or off separately,
 * so some runs have one kind and some have all. The limits are tiny, so that runs reach them.
 *
 * @param nodes               number of founders, 1 to 7
 * @param topics              number of topics that clients create during the faults
 * @param partitions          partitions per topic
 * @param replicationFactor   replicas per partition
 * @param faultyMillis        how long faults last, in virtual time
 * @param tickMillis          length of a Raft tick
 * @param raft                limits of every group
 * @param logStore            limits of every log
 * @param diskLimits          when a node considers its disk stalled or full
 * @param housekeepingMillis  time between two checks of retention
 * @param maxInflightBytes    limit of each node for appends in flight
 * @param loopTurnNanosMax    longest time between two tasks of a node's loop
 * @param clockDrift          whether the nodes' clocks run at different rates
 * @param network             latencies and faults of messages
 * @param disk                latencies and faults of disks
 * @param faults              faults of nodes and connections
 * @param workload            number and behaviour of clients
 * @param blackout            whether all nodes crash at once and restart at the end
 * @param retentionMillis     retention of every topic; 0: no limit
 * @param clockErrorMillisMax how far a wall clock may be ahead at the start
 */
public record SimulationOptions(
        int nodes,
        int topics,
        int partitions,
        int replicationFactor,
        int faultyMillis,
        int tickMillis,
        RaftConfig raft,
        LogStoreConfig logStore,
        DiskLimits diskLimits,
        int housekeepingMillis,
        long maxInflightBytes,
        int loopTurnNanosMax,
        boolean clockDrift,
        NetworkOptions network,
        DiskOptions disk,
        FaultOptions faults,
        WorkloadOptions workload,
        boolean blackout,
        int retentionMillis,
        int clockErrorMillisMax) {

    /**
     * Latencies and faults of messages.
     *
     * @param latencyMicros     shortest latency
     * @param jitterMicros      longest additional latency
     * @param lossPermille      share of messages that never arrive
     * @param duplicatePermille share of messages that arrive twice
     * @param latePermille      share of messages that arrive late, even after a reconnect or a restart
     * @param lateMillisMax     longest delay of a late message
     * @param reorders          whether messages may overtake one another
     */
    public record NetworkOptions(
            int latencyMicros,
            int jitterMicros,
            int lossPermille,
            int duplicatePermille,
            int latePermille,
            int lateMillisMax,
            boolean reorders) {
        private NetworkOptions milder(int times) {
            return new NetworkOptions(
                    latencyMicros / times,
                    jitterMicros / times,
                    lossPermille / times,
                    duplicatePermille,
                    latePermille / times,
                    lateMillisMax,
                    reorders);
        }
    }

    /**
     * Latencies and faults of disks.
     *
     * @param flushMicros       shortest time until a flush round begins
     * @param flushJitterMicros longest additional time
     * @param slowPermille      share of flush rounds that are slow
     * @param slowMillisMax     longest delay of a slow round
     * @param hangMillis        mean time between two hangs, in which nothing is written or flushed; 0: never
     * @param hangMillisMax     longest hang
     * @param fillMillis        mean time between two faults that fill a disk; 0: never
     * @param fillMillisMax     longest time that a disk stays full
     * @param readMicros        longest time until a read begins
     * @param reportMillisMax   longest time until the loop gets the result of a read or write; 0: at once
     * @param forceFailures     whether a force may fail, which must end its node
     */
    public record DiskOptions(
            int flushMicros,
            int flushJitterMicros,
            int slowPermille,
            int slowMillisMax,
            int hangMillis,
            int hangMillisMax,
            int fillMillis,
            int fillMillisMax,
            int readMicros,
            int reportMillisMax,
            boolean forceFailures) {
        private DiskOptions milder(int times) {
            return new DiskOptions(
                    flushMicros,
                    flushJitterMicros / times,
                    slowPermille / times,
                    slowMillisMax,
                    hangMillis * times,
                    hangMillisMax,
                    fillMillis * times,
                    fillMillisMax,
                    readMicros / times,
                    reportMillisMax / times / times,
                    forceFailures);
        }
    }

    /**
     * Faults of nodes and connections. A mean time of 0 turns that fault off.
     *
     * @param crashMillis        mean time between crashes of a process
     * @param diskCrashMillis    mean time between power failures during disk operations
     * @param restartMillisMax   longest time that a node stays down
     * @param pauseMillis        mean time between pauses of a process
     * @param pauseMillisMax     longest pause
     * @param partitionMillis    mean time between cuts of links
     * @param partitionMillisMax longest cut
     * @param stopMillis         mean time between clean stops
     * @param resetMillis        mean time between broken connections
     * @param preferLeaders      whether half of the faults aim at a leader
     * @param atMoments          whether faults also hit critical moments, such as elections and truncations
     */
    public record FaultOptions(
            int crashMillis,
            int diskCrashMillis,
            int restartMillisMax,
            int pauseMillis,
            int pauseMillisMax,
            int partitionMillis,
            int partitionMillisMax,
            int stopMillis,
            int resetMillis,
            boolean preferLeaders,
            boolean atMoments) {
        private FaultOptions milder(int times) {
            return new FaultOptions(
                    crashMillis * times,
                    diskCrashMillis * times,
                    restartMillisMax,
                    pauseMillis * times,
                    pauseMillisMax,
                    partitionMillis * times,
                    partitionMillisMax,
                    stopMillis * times,
                    resetMillis * times,
                    preferLeaders,
                    atMoments);
        }
    }

    /**
     * Number and behaviour of clients.
     *
     * @param producers        idempotent producers per partition
     * @param plainWriters     writers per partition that are not idempotent and never retry
     * @param readers          readers per partition
     * @param batchesPerWriter batches that each writer sends
     * @param recordsMax       most records in a batch
     * @param valueBytesMax    most padding in the value of a record
     * @param window           most batches that a producer has in flight
     * @param pauseMillisMax   longest pause between two batches
     * @param timeoutMillis    time after which a client tries another node
     * @param deletesTopics    whether a topic is repeatedly created and deleted
     * @param moveMillis       longest time between two moves of a partition; 0: never
     * @param trimMillis       longest time between two trims of a partition; 0: never
     * @param retentionBytes   retention of every topic; 0: no limit
     * @param nameGenerations  whether producers send the latest generation that they know
     */
    public record WorkloadOptions(
            int producers,
            int plainWriters,
            int readers,
            int batchesPerWriter,
            int recordsMax,
            int valueBytesMax,
            int window,
            int pauseMillisMax,
            int timeoutMillis,
            boolean deletesTopics,
            int moveMillis,
            int trimMillis,
            int retentionBytes,
            boolean nameGenerations) {
        private WorkloadOptions keepingAnyBytes() {
            return copy(draft -> draft.retentionBytes = 0);
        }

        private WorkloadOptions keepingTopics() {
            return copy(draft -> draft.deletesTopics = false);
        }

        /** The writers go on for seconds, and so through several steps of compaction. */
        private WorkloadOptions impatient(boolean deleting) {
            return copy(draft -> {
                draft.timeoutMillis = SHORT_TIMEOUT_MILLIS;
                draft.deletesTopics = deleting;
            });
        }

        private WorkloadOptions writingSlowly() {
            return copy(draft -> draft.pauseMillisMax = SLOW_PAUSE_MILLIS);
        }

        private WorkloadOptions trimmingEvery(int millis) {
            return copy(draft -> draft.trimMillis = millis);
        }

        private WorkloadOptions copy(Consumer<WorkloadDraft> change) {
            WorkloadDraft draft = new WorkloadDraft();
            change.accept(draft);
            return new WorkloadOptions(
                    producers,
                    plainWriters,
                    readers,
                    batchesPerWriter,
                    recordsMax,
                    valueBytesMax,
                    window,
                    draft.pauseMillisMax,
                    draft.timeoutMillis,
                    draft.deletesTopics,
                    moveMillis,
                    draft.trimMillis,
                    draft.retentionBytes,
                    nameGenerations);
        }

        /** The values that a copy may change. */
        private final class WorkloadDraft {
            int pauseMillisMax = pauseMillisMax();
            int timeoutMillis = timeoutMillis();
            boolean deletesTopics = deletesTopics();
            int trimMillis = trimMillis();
            int retentionBytes = retentionBytes();
        }
    }

    /**
     * The longest time for a message or a flush after faults have ended. It is a small part of an election timeout,
     * because otherwise elections might never end (paper §5.6).
     */
    public long calmNanos() {
        return 1_000_000L * tickMillis * raft.electionTimeoutTicks() / 20;
    }

    /**
     * The longest time that a node may lead with a hanging disk. It allows three stall timeouts on a slow clock, and a
     * margin.
     */
    public int stallLimitMillis() {
        return 1_000 + 4 * diskLimits.stallTimeoutTicks() * tickMillis;
    }

    private static final FaultOptions NO_FAULTS = new FaultOptions(0, 0, 0, 0, 0, 0, 0, 0, 0, false, false);
    private static final int HOUR_MILLIS = 3_600_000;
    private static final int SMALL_CLOCK_ERROR_MILLIS = 500;
    private static final int CALM_LOOP_TURN_NANOS = 50_000;
    private static final int LONG_FAULTY_MILLIS = 8_000;
    private static final int GROWING_FAULTY_MILLIS = 14_000;
    private static final int ELECTING_FAULTY_MILLIS = 5_000;
    private static final int ELECTING_HOUSEKEEPING_MILLIS = 50;
    private static final int SHORT_TIMEOUT_MILLIS = 100;
    private static final int SHORT_TICK_MILLIS = 10;
    private static final int SHORT_ELECTION_TIMEOUT_TICKS = 6;
    private static final int SMALL_SEGMENT_BYTES = 8 << 10;
    private static final int SHORT_HOUSEKEEPING_MILLIS = 300;
    private static final int PLENTY_BYTES = 1 << 20;
    private static final int TRIM_OFTEN_MILLIS = 400;
    private static final int SLOW_PAUSE_MILLIS = 300;
    private static final int COMPACTING_FAULTY_MILLIS = 5_000;

    /** The largest batch that the nodes accept. The writers' batches are much smaller. */
    public static final int MAX_BATCH_BYTES = 64 << 10;

    /** @param without the reductions to apply; they do not change the other drawn values */
    public static SimulationOptions draw(Prng prng, Set<Reduction> without) {
        int nodes = pick(prng, 1, 2, 3, 3, 3, 3, 3, 4, 5, 5, 5, 7);
        int most = Math.min(nodes, pick(prng, 3, 5, 7));
        int replicationFactor = most % 2 == 1 ? most : most - 1;
        return new SimulationOptions(
                nodes,
                unless(without, Reduction.ONE_TOPIC, between(prng, 1, 3), 1),
                unless(without, Reduction.ONE_PARTITION, between(prng, 1, 2), 1),
                replicationFactor,
                between(prng, 2_000, 6_000),
                pick(prng, 10, 20, 20, 20, 40),
                withLeases(drawRaft(prng), new Prng(prng.nextLong())),
                drawLogStore(prng, without),
                new DiskLimits(pick(prng, 10, 40, 400), 32 << 20, 16 << 20, pick(prng, 100, 1_000)),
                pick(prng, 50, 300, 2_000),
                pick(prng, 4 << 10, 64 << 10, 16 << 20),
                pick(prng, 5_000, 50_000, 500_000),
                oneIn(prng, 3) && !without.contains(Reduction.NO_CLOCK_DRIFT),
                drawNetwork(prng, without),
                drawDisk(prng, without),
                drawFaults(prng),
                drawWorkload(prng, without),
                oneIn(prng, 2) && !without.contains(Reduction.NO_BLACKOUT),
                pick(prng, 0, 0, 0, 0, 500, 5_000, HOUR_MILLIS),
                HOUR_MILLIS);
    }

    /** Whether random faults are turned off. */
    public boolean isCalm() {
        return faults.equals(NO_FAULTS);
    }

    /** A copy without random faults, and with latencies low enough for quick elections. */
    public SimulationOptions calm() {
        return copy(draft -> {
            draft.loopTurnNanosMax = Math.min(loopTurnNanosMax, CALM_LOOP_TURN_NANOS);
            draft.network = new NetworkOptions(200, 500, 0, 0, 0, 0, false);
            draft.disk = new DiskOptions(20, 1_000, 0, 0, 0, 0, 0, 0, disk.readMicros(), 0, false);
            draft.faults = NO_FAULTS;
        });
    }

    /** A copy with three nodes, no random faults, no retention, and the default election timeout of 400 to 800 ms. */
    public SimulationOptions threeCalmNodes() {
        // Starts small, or the checkers would keep megabytes of zeros for each of hundreds of logs.
        return threeCalmNodes(workload.keepingAnyBytes(), LogStoreConfig.DEFAULT.asOneOf(1));
    }

    /** Like {@link #threeCalmNodes()}, with these clients and logs. */
    public SimulationOptions threeCalmNodes(WorkloadOptions clients, LogStoreConfig logs) {
        SimulationOptions calm = calm();
        return copy(draft -> {
            draft.nodes = 3;
            draft.replicationFactor = 3;
            draft.tickMillis = 20;
            draft.raft = new RaftConfig(20, 3, PLENTY_BYTES, PLENTY_BYTES, 256, PLENTY_BYTES, PLENTY_BYTES)
                    .quiescingAfter(50);
            draft.logStore = logs;
            draft.diskLimits = new DiskLimits(400, 32 << 20, 16 << 20, 1_000);
            draft.housekeepingMillis = HOUR_MILLIS;
            draft.loopTurnNanosMax = 1_000;
            draft.clockDrift = false;
            draft.network = calm.network;
            draft.disk = calm.disk;
            draft.faults = NO_FAULTS;
            draft.workload = clients;
            draft.blackout = false;
            draft.retentionMillis = 0;
            draft.clockErrorMillisMax = SMALL_CLOCK_ERROR_MILLIS;
        });
    }

    /** A copy without random faults, with the default timeouts of elections and disks, and with small segments. */
    public SimulationOptions withDefaultTimeouts() {
        SimulationOptions calm = calm();
        return copy(draft -> {
            draft.tickMillis = 20;
            draft.raft = new RaftConfig(
                            20,
                            3,
                            raft.maxAppendBytes(),
                            raft.maxInflightBytes(),
                            raft.maxInflightAppends(),
                            PLENTY_BYTES,
                            raft.tailBytes())
                    .quiescingAfter(Math.max(1, raft.quiesceAfterTicks()));
            draft.logStore = new LogStoreConfig(SMALL_SEGMENT_BYTES, 0, logStore.indexIntervalBytes());
            draft.diskLimits = new DiskLimits(40, diskLimits.lowFreeBytes(), diskLimits.criticalFreeBytes(), 1_000);
            draft.housekeepingMillis = SHORT_HOUSEKEEPING_MILLIS;
            draft.maxInflightBytes = PLENTY_BYTES;
            draft.loopTurnNanosMax = calm.loopTurnNanosMax;
            draft.clockDrift = false;
            draft.network = calm.network;
            draft.disk = calm.disk;
            draft.faults = NO_FAULTS;
            draft.blackout = false;
            draft.retentionMillis = 0;
            draft.clockErrorMillisMax = SMALL_CLOCK_ERROR_MILLIS;
        });
    }

    /** A copy in which records are deleted only by age, after an hour. No run lasts that long. */
    SimulationOptions keepingForAnHour() {
        return copy(draft -> {
            draft.logStore =
                    new LogStoreConfig(SMALL_SEGMENT_BYTES, logStore.zeroAheadBytes(), logStore.indexIntervalBytes());
            draft.housekeepingMillis = Math.min(housekeepingMillis, SHORT_HOUSEKEEPING_MILLIS);
            draft.clockDrift = false;
            draft.workload = workload.trimmingEvery(0).keepingAnyBytes();
            draft.retentionMillis = HOUR_MILLIS;
            draft.clockErrorMillisMax = SMALL_CLOCK_ERROR_MILLIS;
        });
    }

    /**
     * A copy in which logs are trimmed often and leaders wait only briefly for a silent follower. An uncommitted tail
     * may grow longer than the trimmed log.
     */
    SimulationOptions trimmingSoon() {
        return copy(draft -> {
            draft.faultyMillis = LONG_FAULTY_MILLIS;
            draft.tickMillis = SHORT_TICK_MILLIS;
            draft.raft = new RaftConfig(
                    SHORT_ELECTION_TIMEOUT_TICKS,
                    1,
                    raft.maxAppendBytes(),
                    raft.maxInflightBytes(),
                    raft.maxInflightAppends(),
                    PLENTY_BYTES,
                    raft.tailBytes(),
                    Math.min(raft.leaseTicks(), SHORT_ELECTION_TIMEOUT_TICKS / 2),
                    raft.quiesceAfterTicks());
            draft.logStore =
                    new LogStoreConfig(SMALL_SEGMENT_BYTES, logStore.zeroAheadBytes(), logStore.indexIntervalBytes());
            draft.housekeepingMillis = Math.min(housekeepingMillis, SHORT_HOUSEKEEPING_MILLIS);
            draft.maxInflightBytes = PLENTY_BYTES;
            draft.workload = workload.trimmingEvery(TRIM_OFTEN_MILLIS);
        });
    }

    /** Three calm nodes whose groups are never idle, and clients that soon try another node. */
    SimulationOptions electingSoon(boolean deletesTopics) {
        SimulationOptions calm = calm();
        return copy(draft -> {
            draft.nodes = 3;
            draft.replicationFactor = 3;
            draft.faultyMillis = ELECTING_FAULTY_MILLIS;
            draft.tickMillis = 20;
            draft.raft = new RaftConfig(10, 3, PLENTY_BYTES, PLENTY_BYTES, 256, PLENTY_BYTES, raft.tailBytes());
            draft.housekeepingMillis = ELECTING_HOUSEKEEPING_MILLIS;
            draft.maxInflightBytes = PLENTY_BYTES;
            draft.loopTurnNanosMax = calm.loopTurnNanosMax;
            draft.clockDrift = false;
            draft.network = calm.network;
            draft.disk = calm.disk;
            draft.faults = NO_FAULTS;
            draft.workload = workload.impatient(deletesTopics);
        });
    }

    /**
     * A copy with few founders, each of which holds every partition, and with time to grow. It creates no topics later,
     * since they would have too few replicas.
     */
    SimulationOptions growingFrom(int founders) {
        return copy(draft -> {
            draft.nodes = founders;
            draft.replicationFactor = founders;
            draft.faultyMillis = GROWING_FAULTY_MILLIS;
            draft.workload = workload.keepingTopics();
        });
    }

    /** A calm copy with quick elections and few heartbeats. In one of four, Raft keeps its tiny limits, which cost many messages. */
    public SimulationOptions frugal(Prng prng) {
        boolean isTight = oneIn(prng, 4);
        return calm().copy(draft -> {
            draft.tickMillis = 40;
            draft.raft = withLeases(
                    new RaftConfig(
                                    SHORT_ELECTION_TIMEOUT_TICKS,
                                    2,
                                    isTight ? raft.maxAppendBytes() : PLENTY_BYTES,
                                    isTight ? raft.maxInflightBytes() : PLENTY_BYTES,
                                    raft.maxInflightAppends(),
                                    raft.maxUncommittedBytes(),
                                    isTight ? raft.tailBytes() : PLENTY_BYTES)
                            .quiescingAfter(pick(prng, 0, 4, 10, 10)),
                    prng);
            draft.housekeepingMillis = pick(prng, 100, SHORT_HOUSEKEEPING_MILLIS, 1_000);
            draft.logStore = new LogStoreConfig(
                    Math.min(logStore.segmentBytes(), 2 * SMALL_SEGMENT_BYTES), 0, logStore.indexIntervalBytes());
        });
    }

    /** A copy whose faults last long enough for a revocation and the five seconds after it. */
    SimulationOptions outlastingLeases() {
        return copy(draft -> draft.faultyMillis = LONG_FAULTY_MILLIS);
    }

    /**
     * A copy in which compaction gets far. Most such runs have fewer faults, or hardly a step would finish. Most have no
     * trims, which would leave few records, and have right clocks.
     */
    public SimulationOptions compacting(Prng prng) {
        return forSteps(pick(prng, 1, 3, 6, 6), oneIn(prng, 2), prng);
    }

    /** Like {@link #compacting}, with more faults and with all trims. */
    public SimulationOptions archiving(Prng prng) {
        return forSteps(pick(prng, 1, 2, 3, 6), true, prng);
    }

    private SimulationOptions forSteps(int milder, boolean trims, Prng prng) {
        return copy(draft -> {
            draft.faultyMillis = Math.max(faultyMillis, COMPACTING_FAULTY_MILLIS);
            draft.housekeepingMillis = Math.min(housekeepingMillis, SHORT_HOUSEKEEPING_MILLIS);
            draft.network = network.milder(milder);
            draft.disk = disk.milder(milder);
            draft.faults = faults.milder(milder);
            draft.workload = workload.writingSlowly().trimmingEvery(trims ? workload.trimMillis() : 0);
            draft.clockErrorMillisMax = oneIn(prng, 8) ? clockErrorMillisMax : SMALL_CLOCK_ERROR_MILLIS;
        });
    }

    /** A copy in which many transactions end, on two partitions. Each needs several groups at once, so most such runs have fewer faults. */
    public SimulationOptions transacting(Prng prng, Set<Reduction> without) {
        int milder = pick(prng, 1, 2, 3, 6);
        return copy(draft -> {
            draft.partitions = unless(without, Reduction.ONE_PARTITION, 2, 1);
            draft.housekeepingMillis = Math.min(housekeepingMillis, SHORT_HOUSEKEEPING_MILLIS);
            draft.network = network.milder(milder);
            draft.disk = disk.milder(milder);
            draft.faults = faults.milder(milder);
        });
    }

    private static int unless(Set<Reduction> without, Reduction reduction, int drawn, int instead) {
        return without.contains(reduction) ? instead : drawn;
    }

    private static RaftConfig drawRaft(Prng prng) {
        int heartbeatTicks = pick(prng, 1, 3, 3);
        Prng idlePrng = new Prng(prng.nextLong());
        return new RaftConfig(
                        heartbeatTicks * pick(prng, 3, 7, 7),
                        heartbeatTicks,
                        pick(prng, 1, 300, 2_000, 256 << 10),
                        pick(prng, 1, 1_000, 16 << 10, 4 << 20),
                        pick(prng, 1, 2, 8, 256),
                        pick(prng, 600, 8 << 10, 1 << 20),
                        pick(prng, 0, 300, 4 << 10, 1 << 20))
                .quiescingAfter(pick(idlePrng, 0, 1, heartbeatTicks, 10 * heartbeatTicks))
                .crowdedAbove(pick(idlePrng, 1, 64));
    }

    /** Turns leases on in a third of the runs, with the longest lease that is safe at clock rates of 0.8 to 1.2. */
    private static RaftConfig withLeases(RaftConfig raft, Prng prng) {
        int longest = Math.min(raft.electionTimeoutTicks() - 2, (raft.electionTimeoutTicks() - 1) * 2 / 3);
        return oneIn(prng, 3) ? raft.withLeases(longest) : raft;
    }

    private static LogStoreConfig drawLogStore(Prng prng, Set<Reduction> without) {
        return new LogStoreConfig(
                unless(without, Reduction.LARGE_SEGMENTS, pick(prng, 4 << 10, 8 << 10, 64 << 10), 1 << 20),
                pick(prng, 0, 4 << 10, 16 << 10),
                pick(prng, 1, 256, 4096));
    }

    private static NetworkOptions drawNetwork(Prng prng, Set<Reduction> without) {
        return new NetworkOptions(
                pick(prng, 20, 200, 1_000, 5_000),
                pick(prng, 10, 500, 5_000, 20_000),
                unless(without, Reduction.NO_LOSS, oneIn(prng, 2) ? between(prng, 1, 150) : 0, 0),
                unless(without, Reduction.NO_DUPLICATES, oneIn(prng, 2) ? between(prng, 1, 150) : 0, 0),
                unless(without, Reduction.NO_LATE_MESSAGES, oneIn(prng, 2) ? between(prng, 1, 50) : 0, 0),
                pick(prng, 100, 1_000, 4_000),
                oneIn(prng, 2) && !without.contains(Reduction.NO_REORDERING));
    }

    private static DiskOptions drawDisk(Prng prng, Set<Reduction> without) {
        return new DiskOptions(
                pick(prng, 20, 200, 1_000),
                pick(prng, 50, 1_000, 8_000),
                unless(without, Reduction.NO_SLOW_FLUSHES, oneIn(prng, 2) ? between(prng, 1, 60) : 0, 0),
                pick(prng, 50, 300, 1_500),
                oneIn(prng, 3) ? between(prng, 500, 3_000) : 0,
                pick(prng, 500, 2_000, 10_000),
                oneIn(prng, 3) ? between(prng, 300, 3_000) : 0,
                pick(prng, 500, 2_000, 10_000),
                pick(prng, 50, 1_000, 5_000, 20_000),
                pick(prng, 0, 0, 0, 5, 200, 2_000),
                oneIn(prng, 4));
    }

    private static FaultOptions drawFaults(Prng prng) {
        return new FaultOptions(
                oneIn(prng, 2) ? between(prng, 200, 3_000) : 0,
                oneIn(prng, 2) ? between(prng, 200, 3_000) : 0,
                pick(prng, 50, 500, 2_000),
                oneIn(prng, 3) ? between(prng, 300, 3_000) : 0,
                pick(prng, 100, 1_000, 3_000),
                oneIn(prng, 2) ? between(prng, 300, 3_000) : 0,
                pick(prng, 200, 1_000, 4_000),
                oneIn(prng, 3) ? between(prng, 300, 3_000) : 0,
                oneIn(prng, 2) ? between(prng, 100, 2_000) : 0,
                oneIn(prng, 2),
                oneIn(prng, 2));
    }

    private static WorkloadOptions drawWorkload(Prng prng, Set<Reduction> without) {
        return new WorkloadOptions(
                unless(without, Reduction.ONE_PRODUCER, between(prng, 1, 5), 1),
                unless(without, Reduction.NO_PLAIN_WRITERS, between(prng, 0, 2), 0),
                unless(without, Reduction.NO_READERS, between(prng, 1, 3), 0),
                unless(without, Reduction.FEW_BATCHES, between(prng, 10, 60), 10),
                unless(without, Reduction.SMALL_BATCHES, pick(prng, 1, 5, 20), 1),
                unless(without, Reduction.SMALL_BATCHES, pick(prng, 8, 100, 400), 8),
                pick(prng, 1, 3, 10),
                pick(prng, 1, 50, 300),
                pick(prng, 200, 500, 1_500),
                oneIn(prng, 3) && !without.contains(Reduction.NO_TOPIC_CHURN),
                unless(without, Reduction.NO_MOVES, oneIn(prng, 2) ? between(prng, 200, 3_000) : 0, 0),
                oneIn(prng, 3) ? between(prng, 100, 2_000) : 0,
                oneIn(prng, 4) ? between(prng, 4 << 10, 64 << 10) : 0,
                oneIn(prng, 2));
    }

    private static int pick(Prng prng, int... choices) {
        return choices[prng.nextInt(choices.length)];
    }

    /** Both ends included. */
    private static int between(Prng prng, int least, int most) {
        return least + prng.nextInt(most - least + 1);
    }

    private static boolean oneIn(Prng prng, int n) {
        return prng.nextInt(n) == 0;
    }

    private SimulationOptions copy(Consumer<Draft> change) {
        Draft draft = new Draft();
        change.accept(draft);
        return new SimulationOptions(
                draft.nodes,
                topics,
                draft.partitions,
                draft.replicationFactor,
                draft.faultyMillis,
                draft.tickMillis,
                draft.raft,
                draft.logStore,
                draft.diskLimits,
                draft.housekeepingMillis,
                draft.maxInflightBytes,
                draft.loopTurnNanosMax,
                draft.clockDrift,
                draft.network,
                draft.disk,
                draft.faults,
                draft.workload,
                draft.blackout,
                draft.retentionMillis,
                draft.clockErrorMillisMax);
    }

    /** The values that a copy may change. */
    private final class Draft {
        int nodes = nodes();
        int partitions = partitions();
        int replicationFactor = replicationFactor();
        int faultyMillis = faultyMillis();
        int tickMillis = tickMillis();
        RaftConfig raft = raft();
        LogStoreConfig logStore = logStore();
        DiskLimits diskLimits = diskLimits();
        int housekeepingMillis = housekeepingMillis();
        long maxInflightBytes = maxInflightBytes();
        int loopTurnNanosMax = loopTurnNanosMax();
        boolean clockDrift = clockDrift();
        NetworkOptions network = network();
        DiskOptions disk = disk();
        FaultOptions faults = faults();
        WorkloadOptions workload = workload();
        boolean blackout = blackout();
        int retentionMillis = retentionMillis();
        int clockErrorMillisMax = clockErrorMillisMax();
    }
}

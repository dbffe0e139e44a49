/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.scenario;

import io.quorate.sim.scenario.SimulationOptions.DiskOptions;
import io.quorate.sim.scenario.SimulationOptions.FaultOptions;
import io.quorate.sim.scenario.SimulationOptions.NetworkOptions;
import java.util.stream.IntStream;

/**
 * Something that a seed draws before its run begins. No change of the product changes that. So a test can pick the seeds
 * that have what it needs, without running the others.
 */
public enum Trait {
    /** Three founders and one topic: the cheapest cluster that survives a fault. */
    SMALL,
    ONE_NODE,
    TWO_PARTITIONS,
    /** The faults and the writers go on for more than four seconds. */
    LONG,
    /** Messages and disks are fast and mostly reliable, and Raft's limits let several entries pass at once. */
    FAST,
    /** Crashes, pauses, cuts, and hanging or full disks are rare or turned off. */
    FEW_FAULTS,
    CRASHES,
    FAILED_FORCES,
    /** Messages arrive twice and out of order. */
    DISORDER,
    /** Groups become idle, and leaders have leases. */
    IDLE_LEASES,
    /** A node notices a hanging disk within half a second. */
    QUICK_STALLS,
    TRIMS,
    /** Neither a client nor retention deletes records. */
    NO_TRIMS,
    SMALL_SEGMENTS,
    /** The limits of appends in flight end no session. */
    NO_OVERLOAD,
    /** Each partition has two writers beside its producers. */
    PLAIN_WRITERS,

    // From here on, the actors draw the traits and report them.
    /** No clock is wrong by a second, or jumps. */
    RIGHT_CLOCKS,
    /** Any two wall clocks differ by more than a transaction takes. */
    SKEWED_CLOCKS,
    LOST_DISKS,
    FLIPPED_FRAMES,
    IDLE_NODE_LOSS,
    RACING_WRITERS,
    /** A group of KIP-848. */
    HEARTBEAT_GROUP,
    KAFKA_COPIERS,
    OWN_COPIERS,
    /** Copiers often leave their group between the offsets of a transaction and its commit. */
    SLEEPY_COPIERS,
    /** No request of a transaction is late or repeated, unless a fault hits it. */
    PUNCTUAL_TRANSACTIONS,
    /** Receipts are frequent, and calls of the bucket are quick and fail only in an outage. */
    FAST_BUCKET,
    ROTTING_BUCKET,
    TIERING,
    /** Compaction is on from the start, and packs and sweeps within a second. */
    EAGER_COMPACTION,
    COMPACTION_SWITCHED,
    LASTING_TOMBSTONES,

    // The first way in which a user loses its access.
    REVOKED_TOKEN,
    LOST_ROLE,
    EXPIRED_TOKEN,
    WITHDRAWN_KEY,
    ISSUER_OUTAGE,

    // Runs with an operator.
    NAMESPACES,
    /** The operator neither restores a backup nor recovers the cluster, unless it must. */
    NO_BREAK,
    BREAK,
    EXPIRING_OBJECTS,
    TWIN,
    TOPIC_RESTORE;

    private static final int RARE_MILLIS = 5_000;

    public boolean isDrawnByActor() {
        return compareTo(RIGHT_CLOCKS) >= 0;
    }

    /** False for a trait that an actor draws. */
    public boolean isIn(SimulationOptions options) {
        return switch (this) {
            case SMALL -> options.nodes() == 3 && options.topics() == 1;
            case ONE_NODE -> options.nodes() == 1;
            case LONG ->
                options.faultyMillis() > 4_000
                        && options.workload().batchesPerWriter()
                                        * options.workload().pauseMillisMax()
                                        / 2
                                > 4_000;
            case TWO_PARTITIONS -> options.partitions() == 2;
            case FAST ->
                isFast(options.network())
                        && isFast(options.disk())
                        && options.raft().maxAppendBytes() > 1
                        && options.raft().maxInflightBytes() > 1;
            case FEW_FAULTS -> areFew(options.faults(), options.disk());
            case CRASHES ->
                options.faults().crashMillis() > 0
                        && options.faults().crashMillis() < 1_500
                        && options.faults().restartMillisMax() <= 500;
            case FAILED_FORCES -> options.disk().forceFailures();
            case DISORDER -> options.network().reorders() && options.network().duplicatePermille() > 50;
            case IDLE_LEASES ->
                options.raft().leaseTicks() > 0 && options.raft().quiesceAfterTicks() > 0;
            case QUICK_STALLS -> options.diskLimits().stallTimeoutTicks() * options.tickMillis() <= 500;
            case NO_OVERLOAD ->
                options.maxInflightBytes() >= 1 << 20 && options.raft().maxUncommittedBytes() >= 1 << 20;
            case PLAIN_WRITERS -> options.workload().plainWriters() == 2;
            case TRIMS -> options.workload().trimMillis() > 0;
            case NO_TRIMS ->
                options.workload().trimMillis() == 0
                        && options.workload().retentionBytes() == 0
                        && options.retentionMillis() == 0;
            case SMALL_SEGMENTS -> options.logStore().segmentBytes() <= 8 << 10;
            default -> false;
        };
    }

    private static boolean isFast(NetworkOptions network) {
        return network.latencyMicros() + network.jitterMicros() <= 6_000 && network.lossPermille() <= 10;
    }

    private static boolean isFast(DiskOptions disk) {
        return disk.slowPermille() <= 5 && disk.reportMillisMax() <= 5 && disk.readMicros() <= 5_000;
    }

    private static boolean areFew(FaultOptions faults, DiskOptions disk) {
        return !disk.forceFailures()
                && IntStream.of(
                                faults.crashMillis(),
                                faults.diskCrashMillis(),
                                faults.pauseMillis(),
                                faults.partitionMillis(),
                                faults.stopMillis(),
                                disk.hangMillis(),
                                disk.fillMillis())
                        .allMatch(meanMillis -> meanMillis == 0 || meanMillis >= RARE_MILLIS);
    }
}

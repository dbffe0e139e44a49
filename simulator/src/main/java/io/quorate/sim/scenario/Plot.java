/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.scenario;

import io.quorate.raft.Prng;

/**
 * An arranged sequence of faults. Some failures need several events in the right order, which random faults rarely
 * produce. So a share of all seeds gets a plot.
 */
public enum Plot {
    /** Only random faults. */
    NONE(0),
    /**
     * A leader is cut off with many batches that only it has. The others continue and trim their logs. So a snapshot
     * must replace the old leader's conflicting log, and the power may fail at any step of that.
     */
    STRANDED_LEADER(20),
    /** A minority of the clocks jumps by an hour to a year, with or without a restart. Retention is one hour. */
    WRONG_CLOCKS(15),
    /**
     * A machine is restored from a backup. Usually one peer has missed the latest entries, and the peers that have them
     * are down. The two outdated nodes could then form a majority.
     */
    OLDER_DISK(20),
    /** A machine gets the directory that it had in an earlier cluster, and then its own again. */
    EARLIER_CLUSTER(10),
    /** Large messages between a leader and all others get lost, and small ones pass. */
    LARGE_MESSAGES_LOST(15),
    /** Leaders crash while every disk needs longer than an election timeout to store a vote. */
    SLOW_VOTES(15),
    /** The same record rots on a majority of the disks that have it, or on all of them. */
    SHARED_DAMAGE(25),
    /**
     * A cluster of one or three nodes grows and shrinks. Then its founders start on empty disks, with the configuration
     * of the first day, and often out of reach of the other nodes.
     */
    GROWN_CLUSTER(25),
    /** The disk of a leader hangs for longer than it may lead with it, while its followers are healthy. Before that, all disks hang. */
    STALLED_LEADER(15),
    /**
     * The cluster has users with quotas, whose rules and tokens are revoked. One node is cut off or paused for longer than
     * it may serve by its old rights.
     */
    CLOSED_CLUSTER(100),
    /**
     * A coordinator of transactions is deposed and does not learn of it. Its node leads a partition, or takes one over
     * with an open transaction, and asks it.
     */
    DEPOSED_COORDINATOR(10),
    /** The registry on the node of a coordinator stands still, while transactions write to topics that are new. */
    LAGGING_COORDINATOR(10),
    /**
     * The coordinator of a group changes between the offsets of a classic transaction and its commit. The new one then
     * gets the offsets of an earlier transaction.
     */
    LATE_OFFSETS(10),
    /** A leader is deposed and does not learn of it. Then the bucket returns, and it has a backlog to archive. */
    DEPOSED_ARCHIVER(10),
    /** All disks are low while the bucket is away, so that trims delete entries which are not archived. */
    GAP_IN_ARCHIVE(10),
    /** No acknowledgement reaches a producer, so it retries while snapshots cover its batches and all nodes restart. */
    LOST_ANSWERS(10),
    /** A leader's new base rots before another replica has copied it. The next leader has a lower floor. */
    NEWEST_BASE_ROTS(10);

    /** Plots need at least this many replicas, so that a majority survives the loss of one. */
    public static final int REPLICAS_MIN = 3;

    private static final long SALT = 0x506C6F74L;

    private final int permille;

    /** @param permille the share of seeds that draw this plot */
    Plot(int permille) {
        this.permille = permille;
    }

    /** Adjusts the drawn options to the needs of the plot. Usually this also turns random faults off. */
    public SimulationOptions shape(SimulationOptions drawn, Prng prng) {
        boolean calm = prng.nextInt(4) > 0;
        if (!fits(drawn)) {
            return drawn;
        }
        SimulationOptions base = calm ? drawn.calm() : drawn;
        return switch (this) {
            case NONE -> drawn;
            case STRANDED_LEADER, OLDER_DISK, EARLIER_CLUSTER -> base.trimmingSoon();
            // Clients must be served meanwhile, so nothing else may fail.
            case LARGE_MESSAGES_LOST, SLOW_VOTES, STALLED_LEADER -> drawn.calm().trimmingSoon();
            case SHARED_DAMAGE -> drawn.calm();
            case CLOSED_CLUSTER -> (prng.nextInt(3) == 0 ? drawn.calm() : drawn).outlastingLeases();
            case LOST_ANSWERS -> drawn.electingSoon(false).keepingForAnHour();
            case DEPOSED_COORDINATOR, LATE_OFFSETS, NEWEST_BASE_ROTS -> drawn.electingSoon(false);
            case LAGGING_COORDINATOR -> drawn.electingSoon(true);
            case DEPOSED_ARCHIVER -> drawn.electingSoon(false).outlastingLeases();
            case GAP_IN_ARCHIVE -> drawn.electingSoon(false).trimmingSoon();
            case WRONG_CLOCKS -> base.keepingForAnHour();
            case GROWN_CLUSTER -> base.trimmingSoon().growingFrom(prng.nextInt(3) > 0 ? 1 : 3);
        };
    }

    /** Whether the plot can happen with these options. A cluster that grows gets its replicas later. */
    public boolean fits(SimulationOptions options) {
        return this == GROWN_CLUSTER
                || this == CLOSED_CLUSTER
                || this == LOST_ANSWERS
                || this == NEWEST_BASE_ROTS
                || needsTransactions()
                || needsArchive()
                || options.replicationFactor() >= REPLICAS_MIN;
    }

    boolean needsTransactions() {
        return this == DEPOSED_COORDINATOR || this == LAGGING_COORDINATOR || this == LATE_OFFSETS;
    }

    public boolean needsArchive() {
        return this == DEPOSED_ARCHIVER || this == GAP_IN_ARCHIVE;
    }

    /** The other plots have clients or faults that rely on whole batches in the log. */
    boolean allowsHoles() {
        return this != SHARED_DAMAGE && this != CLOSED_CLUSTER;
    }

    static Plot drawnBy(long seed) {
        int at = new Prng(seed ^ SALT).nextInt(1_000);
        for (Plot plot : values()) {
            at -= plot.permille;
            if (at < 0) {
                return plot;
            }
        }
        return NONE;
    }
}

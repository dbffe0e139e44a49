/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.mutant;

import io.quorate.logstore.StoreLifeRun;
import io.quorate.logstore.StoreProperty;
import io.quorate.raft.ProtocolProperty;
import io.quorate.raft.RandomScheduleRun;
import io.quorate.sim.invariant.Invariant;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** The random tests that can find a mutant. They run different parts of the system and check different rules. */
enum Harness {
    /** Whole clusters and their clients: nodes, network, disks. */
    CLUSTER,
    /** Whole clusters, each with consumer groups. */
    CONSUMERS,
    /** Whole clusters, each with a compacted topic. */
    COMPACTION,
    /** Whole clusters, each with transactions. */
    TRANSACTIONS,

    /** Whole clusters, each with transactions on a compacted topic. */
    COMPACTED_TRANSACTIONS,

    /** Clusters with compacted topics and an operator, who also recovers and restores them. */
    OPERATOR,
    /** Clusters with transactions and that operator. */
    OPERATOR_TRANSACTIONS,
    /** Whole clusters, each with an archive. */
    ARCHIVE,
    /** Whole clusters, each with an archive and a compacted topic. */
    ARCHIVED_COMPACTION,
    /** Whole clusters, each with an archive and transactions. */
    ARCHIVED_TRANSACTIONS,
    /** Clusters with an archive and the operator. */
    OPERATOR_ARCHIVE,
    /** Small clusters with only queues. */
    QUEUES,
    /** A cluster that copies a model of Kafka, and is promoted. */
    LINK_MOVE,
    /** Two clusters, of which each may be the standby of the other. */
    LINK_SWITCH,
    /** A source whose workers finish jobs is lost, and its standby is forced. */
    LINK_FAILOVER,
    /** Hundreds of groups that elect leaders at once, on slow disks. */
    STORM,

    /** More producers than a partition can remember. */
    CROWD,
    /** A team that takes all that it can get, beside a modest one. */
    TEAMS,
    /** A move to a node with a full disk. */
    MOVE,

    /** Only Raft cores, with disks in memory. This runs hundreds of times as many schedules in the same time. */
    CORE(RandomScheduleRun.class, ProtocolProperty.values()),
    /** One log store, on a disk that loses power, rots, or misdirects writes between logs. */
    STORE(StoreLifeRun.class, StoreProperty.values());

    private final Class<?> runner;
    private final List<String> properties;

    Harness() {
        this(SeedRun.class, Invariant.values());
    }

    Harness(Class<?> runner, Enum<?>[] properties) {
        this.runner = runner;
        this.properties = Arrays.stream(properties).map(Enum::name).toList();
    }

    /** The class that runs one seed. A mutant's class loader loads it again. */
    String className() {
        return runner.getName();
    }

    /** A small harness gets this many times more seeds, because its runs are faster. */
    int seedFactor() {
        return switch (this) {
            case CORE, STORE -> 20;
            case LINK_MOVE, LINK_SWITCH -> 3;
            default -> 1;
        };
    }

    /** The names of the invariants that this harness checks. */
    List<String> properties() {
        return properties;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}

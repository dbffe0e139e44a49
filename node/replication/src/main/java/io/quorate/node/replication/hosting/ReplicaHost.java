/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.hosting;

import io.quorate.node.api.Budget;
import io.quorate.node.feature.Features;
import io.quorate.node.replication.disk.DiskLimits;
import io.quorate.node.replication.disk.DiskSpace;
import io.quorate.node.replication.disk.DiskWatch;
import io.quorate.node.replication.disk.GivenUpMarks;
import io.quorate.node.replication.disk.ReadTurns;
import io.quorate.node.replication.group.LeaderLocator;
import io.quorate.node.replication.group.ReplicaObserver;
import io.quorate.node.replication.memory.SnapshotBudget;
import io.quorate.node.replication.memory.TailBudget;
import io.quorate.node.replication.memory.UnflushedBudget;
import io.quorate.node.replication.repair.NodeRepairs;
import io.quorate.node.replication.repair.ScrubPace;
import io.quorate.node.replication.repair.ScrubSettings;
import io.quorate.node.replication.repair.Scrubber;
import io.quorate.node.replication.replica.Replica;
import io.quorate.node.replication.replica.ReplicaContext;
import io.quorate.node.replication.replica.ReplicaContext.ArchiveAccess;
import io.quorate.node.replication.replica.TurnScheduler;
import io.quorate.node.seam.GuardedLoop;
import io.quorate.node.seam.Transport;
import io.quorate.node.time.ClusterClock;
import io.quorate.raft.Prng;
import io.quorate.raft.RaftConfig;
import io.quorate.raft.log.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Creates the parts that the replicas of one event loop share: the scheduler, the budgets, the {@link ReplicaContext},
 * the {@link LocalReplicas} and the scrubber. Event loop only.
 */
public final class ReplicaHost {
    /**
     * @param maxInflightBytes the limit for the appends under way, and again for the entries that wait for the disk
     * @param maxBatchBytes the largest batch of a topic that has not asked for more
     */
    public record Settings(
            NodeId self,
            RaftConfig raft,
            int tickMillis,
            DiskLimits disk,
            ScrubSettings scrub,
            long maxInflightBytes,
            long maxTailBytes,
            int segmentBytes,
            int maxBatchBytes) {}

    /** @param files works on the files of many logs; it may run its tasks at the same time */
    public record Threads(GuardedLoop loop, Executor flush, Executor read, Executor background, Executor files) {}

    private final ReplicaContext context;
    private final LocalReplicas replicas;
    private final Scrubber scrubber;
    private final Supplier<Replica> registry;

    /** @param registry supplies the registry's replica, which is created after this object, from its context */
    public ReplicaHost(
            Settings settings,
            Threads threads,
            ClusterClock time,
            Transport transport,
            Prng prng,
            DiskSpace space,
            GroupDirectories directories,
            GivenUpMarks givenUp,
            LeaderLocator locator,
            Features features,
            ReplicaObserver observer,
            Supplier<Replica> registry,
            Optional<ArchiveAccess> archive) {
        this.registry = registry;
        GuardedLoop loop = threads.loop();
        TurnScheduler turns = new TurnScheduler(loop, threads.flush(), settings.segmentBytes());
        DiskWatch disk = turns.watchDisk(
                settings.self(),
                directories.journal()::progress,
                settings.disk(),
                settings.tickMillis(),
                space,
                observer);
        ScrubPace scrubs = new ScrubPace(loop.clock(), settings.scrub());
        context = new ReplicaContext(
                settings.self(),
                loop,
                time,
                settings.raft(),
                turns,
                disk,
                transport,
                threads.read(),
                threads.background(),
                locator,
                new Budget(settings.maxInflightBytes()),
                new TailBudget(settings.maxTailBytes()),
                new UnflushedBudget(loop, settings.maxInflightBytes()),
                new SnapshotBudget(),
                new NodeRepairs(scrubs),
                observer,
                features,
                new ReadTurns(settings.maxBatchBytes()),
                givenUp,
                archive);
        replicas = new LocalReplicas(context, directories, threads.files(), prng);
        replicas.campaigns().includeRegistry(registry);
        scrubber = new Scrubber(context, scrubs, this::running, settings.scrub());
    }

    public ReplicaContext context() {
        return context;
    }

    public LocalReplicas replicas() {
        return replicas;
    }

    public Scrubber scrubber() {
        return scrubber;
    }

    /** @param changes a counter that rises whenever a leadership of this node or a preference may have changed */
    public LeaderBalancer newBalancer(LongSupplier changes, Predicate<NodeId> isDrained) {
        return new LeaderBalancer(context, this::members, changes, isDrained);
    }

    private List<Replica> running() {
        return members().stream()
                .map(LeaderBalancer.Member::replica)
                .filter(Replica::isRunning)
                .toList();
    }

    /** The registry has no preferred leader. */
    private List<LeaderBalancer.Member> members() {
        List<LeaderBalancer.Member> members = new ArrayList<>();
        members.add(new LeaderBalancer.Member(registry.get(), Optional.empty()));
        members.addAll(replicas.members());
        return members;
    }
}

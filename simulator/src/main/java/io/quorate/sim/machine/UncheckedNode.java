/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.machine;

import io.quorate.logstore.sim.SimulatedDisk;
import io.quorate.node.NodeRuntime;
import io.quorate.node.NodeSettings;
import io.quorate.node.api.NodeApi;
import io.quorate.node.replication.group.ReplicaObserver;
import io.quorate.raft.Prng;
import io.quorate.raft.log.NodeId;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.scenario.SimulationOptions;
import io.quorate.sim.time.NodeClock;
import io.quorate.sim.time.VirtualExecutor;
import io.quorate.sim.time.VirtualLoop;
import io.quorate.sim.time.VirtualTime;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A machine like {@link SimulatedNode}, but without the checkers. Those know one history of each group, and a recovery
 * begins another. A failure of the node or of a replica is thrown as a {@link Violation}.
 */
public final class UncheckedNode {
    private static final int DISK_MICROS_MAX = 2_000;

    private final NodeSettings settings;
    private final VirtualTime time;
    private final SimulatedNetwork network;
    private final NodeClock clock;
    private final Prng prng;

    private SimulatedDisk disk;
    private @Nullable NodeThreads threads;
    private @Nullable NodeRuntime runtime;

    public UncheckedNode(
            NodeId id,
            List<NodeId> founders,
            SimulationOptions options,
            VirtualTime time,
            SimulatedNetwork network,
            Prng prng) {
        this.settings = SimulatedNode.settings(id, founders, options, false);
        this.time = time;
        this.network = network;
        this.prng = prng;
        clock = new NodeClock(time, 0, 0, 1000);
        disk = new SimulatedDisk(prng.nextLong());
    }

    public int id() {
        return settings.nodeId().value();
    }

    public SimulatedDisk disk() {
        return disk;
    }

    /** The node must be down. */
    public void mount(SimulatedDisk other) {
        disk = other;
    }

    public boolean isUp() {
        return runtime != null;
    }

    /** For use between events. The node must be up. */
    public NodeApi api() {
        return Objects.requireNonNull(runtime).api();
    }

    public void start() {
        VirtualLoop loop = new VirtualLoop(time, clock, prng.split(), 5_000, id() + "-loop", this::onFailed);
        threads =
                new NodeThreads(loop, executor(loop, "-flush"), executor(loop, "-read"), executor(loop, "-background"));
        ReplicaObserver observer = new ReplicaObserver() {
            @Override
            public void onFailed(long groupId, Throwable cause) {
                UncheckedNode.this.onFailed(cause);
            }
        };
        runtime = new NodeRuntime(
                settings,
                new NodeRuntime.Seams(
                        loop,
                        disk,
                        MachineDisk.DATA_DIRECTORY,
                        threads.flush(),
                        threads.read(),
                        threads.background(),
                        network.transport(settings.nodeId(), loop),
                        prng.split(),
                        observer,
                        this::onFailed));
        runtime.start();
    }

    /** Does nothing if the node is down. */
    public void onLoop(Consumer<NodeRuntime> task) {
        NodeRuntime running = runtime;
        if (running != null) {
            Objects.requireNonNull(threads).loop().execute(() -> task.accept(running));
        }
    }

    /** Kills the process, if there is one. The power may fail too. */
    public void crash() {
        if (runtime != null) {
            Objects.requireNonNull(threads).kill();
            runtime = null;
            network.died(id());
            if (prng.nextInt(2) == 0) {
                disk.crash();
            }
            disk = disk.reopen();
        }
    }

    private VirtualExecutor executor(VirtualLoop loop, String suffix) {
        return new VirtualExecutor(
                time, loop, () -> 1_000L * prng.nextInt(DISK_MICROS_MAX), () -> 0, id() + suffix, this::onFailed);
    }

    /** Throws in an event of its own, where no part of the node can catch it. */
    private void onFailed(Throwable cause) {
        time.schedule(0, "failure", () -> {
            throw cause instanceof Violation violation
                    ? violation
                    : new Violation(Invariant.NODE_STAYS_UP, "n" + id() + " failed with " + cause, cause);
        });
    }
}

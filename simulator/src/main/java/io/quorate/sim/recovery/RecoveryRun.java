/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.recovery;

import io.quorate.logstore.sim.SimulatedCrash;
import io.quorate.logstore.sim.SimulatedDisk;
import io.quorate.node.api.ClusterChange;
import io.quorate.node.api.ClusterView;
import io.quorate.node.api.ReadConsistency;
import io.quorate.node.api.ReadSpec;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.api.TopicSettings;
import io.quorate.node.cluster.metadata.MetadataLimits;
import io.quorate.node.cluster.recovery.Plan;
import io.quorate.node.cluster.recovery.Recovery;
import io.quorate.node.seam.PeerMessage;
import io.quorate.raft.Prng;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.NodeId;
import io.quorate.sim.coverage.Sightings;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.machine.MachineDisk;
import io.quorate.sim.machine.SimulatedNetwork;
import io.quorate.sim.machine.UncheckedNode;
import io.quorate.sim.scenario.SimulationOptions;
import io.quorate.sim.scenario.SimulationOptions.NetworkOptions;
import io.quorate.sim.time.NodeClock;
import io.quorate.sim.time.TraceHash;
import io.quorate.sim.time.VirtualTime;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Lets a cluster lose disks for good and recovers it, once or twice, from one seed.
 *
 * <ol>
 *   <li>Clients write and read while nodes crash, links fail and partitions move.
 *   <li>Some nodes, usually most, are lost. The survivors may lag, may be restarted, and may have rot.
 *   <li>An operator inspects, plans and applies. The power fails while a plan is applied.
 *   <li>The survivors start. Lost nodes return on their old disks, and must stop.
 *   <li>Empty nodes are readmitted, until every group has all its replicas.
 * </ol>
 */
public final class RecoveryRun {
    private static final int STEP_MILLIS = 25;
    private static final int PATIENCE_MILLIS = 60_000;
    private static final int SEGMENT_HEADER_BYTES = 4096;
    private static final NetworkOptions NETWORK = new NetworkOptions(200, 2_000, 3, 5, 5, 200, true);

    /** What a run has met, so that a test can tell that its seeds are worth their time. */
    public enum Sighting {
        COMPLETE,
        MAY_LACK,
        NO_COPY,
        SAFE_RECORD,
        DOUBTED_RECORD,
        WARNED_READER,
        INTERRUPTED_APPLY,
        OLD_NODE,
        ROT,
        SECOND_RECOVERY
    }

    private final Prng prng;
    private final VirtualTime time;
    private final SimulatedNetwork network;
    private final List<UncheckedNode> nodes = new ArrayList<>();
    /** The nodes that are lost. No client talks to them: nothing is promised to the clients of the old cluster. */
    private final List<UncheckedNode> gone = new ArrayList<>();
    /** By group id. */
    private final SortedMap<Long, PartitionClients> clients = new TreeMap<>();

    private final Set<Sighting> sightings = EnumSet.noneOf(Sighting.class);
    private int topics;

    private RecoveryRun(long seed) {
        prng = new Prng(seed);
        TraceHash trace = new TraceHash();
        time = new VirtualTime(trace);
        SimulationOptions options =
                SimulationOptions.draw(prng.split(), Set.of()).calm();
        List<NodeId> founders = IntStream.rangeClosed(1, prng.nextInt(3) > 0 ? 3 : seed % 2 == 0 ? 7 : 5)
                .mapToObj(NodeId::new)
                .toList();
        network = new SimulatedNetwork(
                time, prng.split(), trace, new NoTap(), new Sightings(), NETWORK, founders.size(), options.calmNanos());
        founders.forEach(id -> nodes.add(new UncheckedNode(id, founders, options, time, network, prng.split())));
    }

    /** @throws Violation at the first broken promise */
    public static Set<Sighting> run(long seed) {
        RecoveryRun run = new RecoveryRun(seed);
        run.nodes.forEach(UncheckedNode::start);
        run.await("the first topic", () -> {
            run.createTopic(3);
            return !run.clients.isEmpty();
        });
        run.loseAndRecover();
        if (run.prng.nextInt(3) == 0) {
            run.sightings.add(Sighting.SECOND_RECOVERY);
            run.loseAndRecover();
        }
        return run.sightings;
    }

    private void loseAndRecover() {
        work(500 + prng.nextInt(2_000), true);
        List<UncheckedNode> survivors = loseNodes();
        Plan plan = plan(survivors);
        survivors.forEach(survivor -> apply(plan, survivor));
        believe(plan);
        survivors.forEach(UncheckedNode::start);
        await("the survivors to be ready", () -> survivors.stream()
                .allMatch(node -> node.api().isReady()));
        letOldNodesReturn(survivors);
        replaceGoneNodes();
        work(500, false);
        clients.values().forEach(this::check);
    }

    // ---- before the recovery

    private void work(int millis, boolean isTroubled) {
        for (int left = millis; left > 0; left -= STEP_MILLIS) {
            for (PartitionClients partition : clients.values()) {
                if (prng.nextInt(isTroubled ? 2 : 4) == 0) {
                    reachable().forEach(node -> node.onLoop(runtime -> partition.write(runtime.api())));
                }
                if (isTroubled && prng.nextInt(4) == 0) {
                    any(reachable()).onLoop(runtime -> partition.read(runtime.api()));
                }
            }
            if (isTroubled && prng.nextInt(8) == 0) {
                makeTrouble();
            }
            step();
        }
    }

    private void makeTrouble() {
        UncheckedNode node = any(reachable());
        switch (prng.nextInt(6)) {
            case 0 -> {
                node.crash();
                node.start();
            }
            case 1 -> cutOff(List.of(node));
            case 2 -> heal();
            case 3 -> createTopic(prng.nextInt(2) == 0 ? 1 : 3);
            default -> move(any(List.copyOf(clients.values())).partition());
        }
    }

    private void createTopic(int replicas) {
        String name = "topic-" + topics++;
        int partitions = clients.isEmpty() ? 2 : 1;
        reachable()
                .forEach(node -> node.onLoop(runtime -> runtime.api()
                        .createTopic(
                                name,
                                partitions,
                                replicas,
                                TopicSettings.DEFAULT,
                                answer -> answer.ifOkOrElse(this::addClients, refusal -> {}))));
    }

    private void addClients(ClusterView.TopicView topic) {
        for (int number = 0; number < topic.partitions().size(); number++) {
            long groupId = topic.partitions().get(number).groupId();
            clients.put(groupId, new PartitionClients(new TopicPartition(topic.name(), number, groupId), prng.split()));
        }
    }

    /** The registry refuses a wrong number of nodes. */
    private void move(TopicPartition partition) {
        List<Integer> to = some(prng.nextInt(2) == 0 ? 1 : 3).stream()
                .map(UncheckedNode::id)
                .toList();
        change(new ClusterChange.MovePartition(partition.topic(), partition.partition(), to));
    }

    private List<UncheckedNode> loseNodes() {
        int most = nodes.size() / 2 + (prng.nextInt(4) == 0 ? 1 : 0);
        List<UncheckedNode> survivors = some(prng.nextInt(3) == 0 ? 1 + prng.nextInt(most) : most);
        if (prng.nextInt(3) > 0) {
            heal();
            cutOff(survivors);
            work(prng.nextInt(2_000), false);
            clients.values()
                    .forEach(partition -> nodes.forEach(node -> node.onLoop(runtime -> partition.read(runtime.api()))));
            step();
        }
        nodes.stream().filter(node -> !survivors.contains(node)).forEach(gone::add);
        gone.forEach(UncheckedNode::crash);
        heal();
        work(prng.nextInt(500), false);
        survivors.stream()
                .filter(node -> prng.nextInt(4) > 0)
                .forEach(node -> node.onLoop(runtime -> runtime.noteCommitted(() -> {})));
        step();
        survivors.forEach(UncheckedNode::crash);
        if (prng.nextInt(4) == 0) {
            rot(any(survivors).disk());
        }
        return survivors;
    }

    /** Flips a bit in the first entry of a sealed segment of a partition, if the disk has one. */
    private void rot(SimulatedDisk disk) {
        Path log = MachineDisk.DATA_DIRECTORY.resolve("groups/" + any(List.copyOf(clients.keySet())));
        List<String> segments =
                disk.list(log).stream().filter(name -> name.endsWith(".log")).toList();
        if (segments.size() > 1
                && disk.rot(
                        log.resolve(segments.get(prng.nextInt(segments.size() - 1))),
                        SEGMENT_HEADER_BYTES + prng.nextInt(64),
                        1,
                        1)) {
            sightings.add(Sighting.ROT);
        }
    }

    // ---- the recovery

    private Plan plan(List<UncheckedNode> survivors) {
        String reports = survivors.stream()
                .map(node -> Recovery.inspect(node.disk(), MachineDisk.DATA_DIRECTORY)
                        .orElseThrow()
                        .line())
                .collect(Collectors.joining("\n"));
        Set<Integer> ids = gone.stream().map(UncheckedNode::id).collect(Collectors.toCollection(TreeSet::new));
        return Recovery.plan(reports, ids, prng.nextLong(), NodeClock.START_MILLIS + time.nowMillis());
    }

    private void apply(Plan plan, UncheckedNode node) {
        boolean isDone = false;
        while (!isDone) {
            if (prng.nextInt(2) == 0) {
                node.disk().crashAfter(1 + prng.nextInt(80));
            }
            try {
                Recovery.apply(
                        node.disk(),
                        MachineDisk.DATA_DIRECTORY,
                        Optional.of(plan),
                        NodeClock.START_MILLIS + time.nowMillis());
                isDone = true;
            } catch (SimulatedCrash | RuntimeException crash) {
                if (!node.disk().isDown()) {
                    throw crash;
                }
                sightings.add(Sighting.INTERRUPTED_APPLY);
            }
            node.mount(node.disk().reopen());
        }
    }

    /** From now on, the clients expect only what the plan has promised. */
    private void believe(Plan plan) {
        Map<Long, Plan.Group> planned = new TreeMap<>();
        plan.groups().forEach(group -> planned.put(group.name().groupId(), group));
        Violation.require(
                plan.groups().get(0).verdict() != Plan.Verdict.COMPLETE
                        || planned.keySet().containsAll(clients.keySet()),
                Invariant.PLAN_IS_TRUE,
                "the registry is called complete, but lacks some of the groups %s",
                clients.keySet());
        clients.keySet().retainAll(planned.keySet());
        clients.forEach((groupId, partition) -> {
            Plan.Group group = Objects.requireNonNull(planned.get(groupId));
            sightings.add(Sighting.valueOf(group.verdict().name()));
            if (partition.giveUp(group) > 0) {
                sightings.add(Sighting.DOUBTED_RECORD);
            }
        });
    }

    // ---- after the recovery

    private void letOldNodesReturn(List<UncheckedNode> survivors) {
        List<UncheckedNode> returning =
                gone.stream().filter(node -> prng.nextInt(3) > 0).toList();
        returning.forEach(UncheckedNode::start);
        work(4_000, false);
        for (UncheckedNode node : returning) {
            String why = node.api().view().metadata().failure();
            Violation.require(
                    why.contains("was recovered"),
                    Invariant.OLD_NODE_STOPS,
                    "n%d is back on its old disk, and says \"%s\"",
                    node.id(),
                    why);
            sightings.add(Sighting.OLD_NODE);
        }
        for (UncheckedNode node : survivors) {
            Violation.require(
                    node.api().view().metadata().role() != ClusterView.ReplicaRole.FAILED,
                    Invariant.OLD_NODE_STOPS,
                    "the survivor n%d has stopped",
                    node.id());
        }
    }

    private void replaceGoneNodes() {
        while (!gone.isEmpty()) {
            UncheckedNode node = gone.remove(0);
            node.crash();
            node.mount(new SimulatedDisk(prng.nextLong()));
            node.start();
            await("the readmission of n" + node.id(), () -> {
                change(new ClusterChange.ReadmitNode(node.id()));
                return node.api().isReady();
            });
        }
        await("all replicas", () -> nodes.stream()
                .map(node -> node.api().view())
                .allMatch(view -> view.metadata().voters().size() == Math.min(nodes.size(), MetadataLimits.VOTERS)
                        && view.topics().stream()
                                .flatMap(topic -> topic.partitions().stream())
                                .allMatch(partition -> partition.joining().isEmpty()
                                        && partition.leaving().isEmpty())));
        await("a topic", () -> {
            if (clients.isEmpty()) {
                createTopic(3);
            }
            return !clients.isEmpty();
        });
    }

    private void check(PartitionClients partition) {
        Result<List<LogEntry>> all = ask(partition, new ReadSpec.From.Offset(0));
        if (!(all instanceof Result.Ok<List<LogEntry>> log)) {
            throw Violation.of(Invariant.CONVERGENCE, "%s cannot be read: %s", partition.partition(), all);
        }
        if (partition.checkAcknowledged(log.value()) > 0) {
            sightings.add(Sighting.SAFE_RECORD);
        }
        if (partition.checkReader(log.value(), ask(partition, partition.position()))) {
            sightings.add(Sighting.WARNED_READER);
        }
    }

    /** Returns the first answer of a leader that is about the position, and not about the leader. */
    private Result<List<LogEntry>> ask(PartitionClients partition, ReadSpec.From from) {
        List<Result<List<LogEntry>>> answers = new ArrayList<>();
        await("a read of " + partition.partition(), () -> {
            nodes.forEach(node ->
                    node.onLoop(runtime -> partition.read(runtime.api(), from, ReadConsistency.LEADER, answer -> {
                        if (!(answer instanceof Result.Refused<?> refused)
                                || refused.refusal().reason() == Reason.HISTORY_CHANGED
                                || refused.refusal().reason() == Reason.BEYOND_TAIL) {
                            answers.add(answer);
                        }
                    })));
            return !answers.isEmpty();
        });
        return answers.get(0);
    }

    // ---- tools

    private void change(ClusterChange change) {
        reachable().forEach(node -> node.onLoop(runtime -> runtime.api().changeCluster(change, answer -> {})));
    }

    private List<UncheckedNode> reachable() {
        return nodes.stream().filter(node -> !gone.contains(node)).toList();
    }

    private void cutOff(List<UncheckedNode> side) {
        for (UncheckedNode inside : side) {
            nodes.stream().filter(node -> !side.contains(node)).forEach(outside -> {
                network.cut(inside.id(), outside.id());
                network.cut(outside.id(), inside.id());
            });
        }
    }

    private void heal() {
        nodes.forEach(from -> nodes.forEach(to -> network.heal(from.id(), to.id())));
    }

    private <T> T any(List<T> all) {
        return all.get(prng.nextInt(all.size()));
    }

    private List<UncheckedNode> some(int count) {
        List<UncheckedNode> rest = new ArrayList<>(nodes);
        return IntStream.range(0, count)
                .mapToObj(next -> rest.remove(prng.nextInt(rest.size())))
                .toList();
    }

    private void await(String what, BooleanSupplier condition) {
        long limit = time.nowMillis() + PATIENCE_MILLIS;
        while (!condition.getAsBoolean()) {
            if (time.nowMillis() > limit) {
                throw Violation.of(
                        Invariant.CONVERGENCE,
                        "waited in vain for %s: %s",
                        what,
                        nodes.stream()
                                .filter(UncheckedNode::isUp)
                                .map(node -> node.api().view())
                                .toList());
            }
            IntStream.range(0, 4).forEach(more -> step());
        }
    }

    private void step() {
        long until = time.nowNanos() + 1_000_000L * STEP_MILLIS;
        while (time.hasEventUntil(until)) {
            time.runNext();
        }
        time.advanceTo(until);
    }

    private static final class NoTap implements SimulatedNetwork.Tap {
        @Override
        public void onSend(NodeId from, NodeId to, PeerMessage message) {}

        @Override
        public void onArrival(NodeId from, NodeId to, PeerMessage message) {}
    }
}

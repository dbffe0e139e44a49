/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.route;

import static java.util.Objects.requireNonNull;

import io.quorate.client.ClientConfig;
import io.quorate.client.ClientMetrics;
import io.quorate.client.internal.checkpoint.Generations;
import io.quorate.client.internal.checkpoint.Partners;
import io.quorate.client.internal.net.Address;
import io.quorate.client.internal.net.Backoff;
import io.quorate.client.internal.net.ClientLoop;
import io.quorate.client.internal.net.Dialer;
import io.quorate.client.internal.net.Durations;
import io.quorate.client.internal.net.Failure;
import io.quorate.client.internal.net.GuardedMetrics;
import io.quorate.client.internal.net.NodeConnection;
import io.quorate.v1.DescribeClusterResponse;
import io.quorate.v1.DiskSpace;
import io.quorate.v1.Node;
import io.quorate.v1.NodeStanding;
import io.quorate.v1.NodeState;
import io.quorate.v1.Partition;
import io.quorate.v1.Topic;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;

/**
 * The client's knowledge of the cluster: its nodes, and which of them leads which partition. Loop only.
 *
 * <p>Answers of several nodes are merged. If two disagree about a leader, the newer generation is right, whichever
 * answer came last. So a node that has missed an election cannot undo newer knowledge.
 */
public final class Cluster {
    /**
     * Which node leads a partition, or the metadata.
     *
     * @param groupId  of the partition's Raft group; 0 if unknown. A topic that is deleted and created again gets new
     *                 groups.
     * @param leaderId 0 if no leader of this generation is known
     */
    record Leadership(long groupId, int leaderId, long generation) {
        static final Leadership UNKNOWN = new Leadership(0, 0, 0);
    }

    /**
     * A node that is asked about a partition, as its leader or as one of its replicas.
     *
     * @param groupId    of the partition; 0 if unknown
     * @param generation of the leadership; 0 if any replica may answer
     */
    public record Target(NodeConnection node, long groupId, long generation) {}

    /** Which nodes hold the replicas of the partition's group. */
    record Placement(long groupId, List<Integer> nodeIds) {}

    /** The active nodes at one point of the metadata log. */
    private record Members(Set<Integer> nodeIds, long generation, long commitIndex) {}

    private record PartitionKey(String topic, int partition) {}

    /** At most this many nodes are asked at the same time. */
    public static final int MAX_CANDIDATES = 16;

    private final ClientLoop loop;
    private final Dialer dialer;
    private final ClientConfig config;
    private final ClientMetrics metrics;
    private final ClientSession session = new ClientSession();
    private final ClusterTime time;
    private final Map<String, NodeConnection> connections = new LinkedHashMap<>();
    /** By node id: the address that the node tells its clients. */
    private final Map<Integer, String> addresses = new TreeMap<>();
    /** Addresses under which a node has answered, and its id. */
    private final Map<String, Integer> aliases = new HashMap<>();

    private final Map<PartitionKey, Leadership> leaders = new HashMap<>();
    private final Map<PartitionKey, Placement> placements = new HashMap<>();
    /** Only partitions that a link has copied. Consumers read it on their own threads. */
    private final Map<PartitionKey, Partners> partners = new ConcurrentHashMap<>();

    private final Map<String, TopicLookup> lookups = new HashMap<>();
    private final Map<String, TopicWatch> watches = new HashMap<>();
    private final Map<String, LostGroups> lostGroups = new HashMap<>();
    /** The nodes whose own last description had a full disk. */
    private final Set<Integer> fullDisks = new TreeSet<>();
    /** The nodes that the last description called down. Their addresses are not to blame. */
    private final Set<Integer> down = new HashSet<>();

    /** By node id, for the nodes that are known to have one. */
    private final Map<Integer, String> zones = new HashMap<>();

    private Leadership metadataLeader = Leadership.UNKNOWN;
    /** From the newest description of the cluster. */
    private Members members = new Members(Set.of(), -1, -1);

    private int maxBatchBytes;
    private boolean described;
    private volatile boolean closing;
    private boolean closed;

    public Cluster(ClientLoop loop, Dialer dialer, ClientConfig config) {
        this.loop = loop;
        this.time = new ClusterTime(loop);
        this.dialer = dialer;
        this.config = config;
        this.metrics = new GuardedMetrics(config.metrics());
        for (String address : config.bootstrap()) {
            connection(address);
        }
    }

    public ClientLoop loop() {
        return loop;
    }

    public ClientConfig config() {
        return config;
    }

    /** The application's metrics. Their methods never throw. Any thread. */
    public ClientMetrics metrics() {
        return metrics;
    }

    /** Any thread. */
    public ClientSession session() {
        return session;
    }

    /** Any thread. */
    public ClusterTime time() {
        return time;
    }

    /** The client is about to refuse the application's calls. Any thread. */
    public void onClosing() {
        closing = true;
    }

    /** Any thread. */
    public boolean isClosing() {
        return closing;
    }

    /** The request timeout, for messages. */
    public String withinTimeout() {
        return "within " + Durations.millis(config.requestTimeout()) + " ms";
    }

    public Backoff newBackoff() {
        return new Backoff(config.initialBackoff(), config.maxBackoff());
    }

    /**
     * The nodes to ask, in random order: each under the address that it gave, and bootstrap addresses that have not
     * answered yet.
     */
    public List<NodeConnection> candidates() {
        List<NodeConnection> candidates = allNodes();
        return candidates.size() > MAX_CANDIDATES ? candidates.subList(0, MAX_CANDIDATES) : candidates;
    }

    /** Like {@link #candidates}, without a limit. */
    public List<NodeConnection> allNodes() {
        List<NodeConnection> candidates = new ArrayList<>();
        for (Map.Entry<String, NodeConnection> entry : connections.entrySet()) {
            if (!isOtherNameOfHealthyNode(entry.getKey())) {
                candidates.add(entry.getValue());
            }
        }
        Collections.shuffle(candidates, ThreadLocalRandom.current());
        return candidates;
    }

    private boolean isOtherNameOfHealthyNode(String address) {
        if (config.forwarding()) {
            // A bootstrap address may lead to any node.
            return !addresses.containsValue(address)
                    && addresses.keySet().stream().anyMatch(this::isReached);
        }
        Integer nodeId = aliases.get(address);
        String ownAddress = nodeId == null ? null : addresses.get(nodeId);
        return ownAddress != null
                && !ownAddress.equals(address)
                && !connection(ownAddress).hasFailed();
    }

    /** The number of nodes; until a node has named them, the number of addresses. */
    int size() {
        return members.nodeIds().isEmpty()
                ? connections.size()
                : members.nodeIds().size();
    }

    /** Whether any node has described the cluster. */
    public boolean isDescribed() {
        return described;
    }

    /** Largest batch that the cluster accepts; 0 if unknown. */
    public int maxBatchBytes() {
        return maxBatchBytes;
    }

    /** The leader of a partition. Empty if none is known, or if it is not called for a while after a failure. */
    Optional<Target> leader(String topic, int partition) {
        Leadership leadership = leaders.get(new PartitionKey(topic, partition));
        return leadership == null ? Optional.empty() : callable(leadership);
    }

    public Optional<Target> metadataLeader() {
        return callable(metadataLeader);
    }

    private Optional<Target> callable(Leadership leadership) {
        return node(leadership.leaderId())
                .filter(NodeConnection::isAvailable)
                .map(node -> new Target(node, leadership.groupId(), leadership.generation()));
    }

    /** Whether the node is in the zone of this client. */
    boolean isNear(int nodeId) {
        return config.zone().filter(zone -> zone.equals(zones.get(nodeId))).isPresent();
    }

    /** Which nodes hold the replicas, according to the last description of the topic; empty if there was none. */
    Optional<Placement> placement(String topic, int partition) {
        return Optional.ofNullable(placements.get(new PartitionKey(topic, partition)));
    }

    /**
     * A node by its id, if an address of it is known. This is the address that the node gave, unless it cannot be
     * reached there from here and has answered at another one.
     */
    public Optional<NodeConnection> node(int nodeId) {
        Optional<NodeConnection> own =
                Optional.ofNullable(addresses.get(nodeId)).map(this::connection);
        if (own.isPresent() && !own.get().hasFailed()) {
            return own;
        }
        return aliases.entrySet().stream()
                .filter(alias -> alias.getValue() == nodeId)
                .map(alias -> connection(alias.getKey()))
                .filter(node -> !node.hasFailed())
                .findFirst()
                .or(() -> own);
    }

    /**
     * The partition's group id, as far as known; 0 if unknown. If the topic was created again, this is the newer one.
     */
    long groupId(String topic, int partition) {
        return leaders.getOrDefault(new PartitionKey(topic, partition), Leadership.UNKNOWN)
                .groupId();
    }

    /** Whether a leader is known by its id, but not by its address. */
    boolean lacksAddressOfLeader(String topic, int partition) {
        Leadership leadership = leaders.get(new PartitionKey(topic, partition));
        return leadership != null
                && leadership.leaderId() != 0
                && node(leadership.leaderId()).isEmpty();
    }

    /** The search for leaders of this topic. All that need one share it. */
    TopicLookup lookup(String topic) {
        return lookups.computeIfAbsent(topic, name -> new TopicLookup(this, name));
    }

    /** Tells its observers how this topic changes. */
    public TopicWatch watch(String topic) {
        return watches.computeIfAbsent(topic, name -> new TopicWatch(this, name));
    }

    /** @param askedNanos when the request was made */
    public void merge(DescribeClusterResponse answer, NodeConnection from, long askedNanos) {
        if (!config.forwarding()) {
            aliases.put(from.address(), answer.getNodeId());
        }
        fullDisks.remove(answer.getNodeId());
        if (answer.getDisk().getSpace() == DiskSpace.DISK_SPACE_FULL) {
            fullDisks.add(answer.getNodeId());
        }
        down.clear();
        for (Node node : answer.getNodesList()) {
            if (node.getState() == NodeState.NODE_STATE_DOWN) {
                down.add(node.getNodeId());
            }
            if (!node.getZone().isEmpty()) {
                zones.put(node.getNodeId(), node.getZone());
            }
            if (!node.getClientAddress().isEmpty()) {
                learnAddress(node.getNodeId(), node.getClientAddress());
            }
        }
        learnMembers(answer);
        described = true;
        session.onDescribed(answer.getClusterId());
        if (answer.hasClock()) {
            time.onDescribed(answer.getClock().getNowMs(), askedNanos);
        }
        if (answer.getMaxBatchBytes() > 0) {
            maxBatchBytes = answer.getMaxBatchBytes();
        }
        if (answer.hasMetadata()) {
            metadataLeader = newer(
                    metadataLeader,
                    new Leadership(
                            0,
                            answer.getMetadata().getLeaderId(),
                            answer.getMetadata().getGeneration()));
        }
        for (Topic topic : answer.getTopicsList()) {
            merge(topic);
        }
    }

    /**
     * Takes the list of nodes from an answer, unless it is older than the present one: a node that was left behind
     * still names nodes that have gone.
     */
    private void learnMembers(DescribeClusterResponse answer) {
        long generation = answer.getMetadata().getGeneration();
        long commitIndex = answer.getMetadata().getCommitIndex();
        boolean restored = generation == metadataLeader.generation() && Generations.haveBreakBetween(0, generation);
        boolean older = generation < members.generation() && !restored
                || generation == members.generation() && commitIndex < members.commitIndex();
        if (older) {
            return;
        }
        Set<Integer> named = new HashSet<>();
        Set<Integer> takingPart = new HashSet<>();
        for (Node node : answer.getNodesList()) {
            NodeStanding standing = node.getStanding();
            if (standing != NodeStanding.NODE_STANDING_REMOVED) {
                named.add(node.getNodeId());
            }
            if (standing == NodeStanding.NODE_STANDING_ACTIVE || standing == NodeStanding.NODE_STANDING_UNSPECIFIED) {
                takingPart.add(node.getNodeId());
            }
        }
        members = new Members(takingPart, generation, commitIndex);
        addresses.keySet().retainAll(named);
        aliases.values().retainAll(named);
        zones.keySet().retainAll(named);
        for (String address : List.copyOf(connections.keySet())) {
            if (!isKnown(address)) {
                requireNonNull(connections.remove(address)).retire();
            }
        }
    }

    private boolean isKnown(String address) {
        return config.bootstrap().contains(address) || addresses.containsValue(address) || aliases.containsKey(address);
    }

    /**
     * Whether a partition is known to be lost by a restore. Call it when a description has a lower group id for the
     * partition, or lacks it. If the answer is no, the nodes are asked, and the topic's observers get their description.
     */
    public boolean isLost(String topic, int partition, long groupId) {
        return lostGroups
                .computeIfAbsent(topic, name -> new LostGroups(this, name))
                .isLost(partition, groupId);
    }

    /** Whether the nodes are being asked if the known group ids of this topic still hold. */
    boolean doubtsGroupIds(String topic) {
        LostGroups groups = lostGroups.get(topic);
        return groups != null && groups.isAsking();
    }

    /** @param groupId the one in a description; 0 if that lacks the partition */
    private void forgetIfLost(PartitionKey key, long groupId) {
        long known = groupId(key.topic(), key.partition());
        if (groupId < known && isLost(key.topic(), key.partition(), known)) {
            leaders.remove(key);
            placements.remove(key);
        }
    }

    public void merge(Topic topic) {
        for (int lacking = topic.getPartitionsCount(); groupId(topic.getName(), lacking) > 0; lacking++) {
            forgetIfLost(new PartitionKey(topic.getName(), lacking), 0);
        }
        for (Partition partition : topic.getPartitionsList()) {
            PartitionKey key = new PartitionKey(topic.getName(), partition.getPartition());
            forgetIfLost(key, partition.getGroupId());
            Leadership heard =
                    new Leadership(partition.getGroupId(), partition.getLeaderId(), partition.getGeneration());
            leaders.merge(key, heard, Cluster::newer);
            // Group ids ascend: the higher one belongs to the topic that was created last.
            placements.merge(
                    key,
                    new Placement(partition.getGroupId(), List.copyOf(partition.getReplicasList())),
                    (known, told) -> told.groupId() >= known.groupId() ? told : known);
            if (partition.getPartnerGroupIdsCount() > 0) {
                partners.put(
                        key, new Partners(partition.getGroupId(), List.copyOf(partition.getPartnerGroupIdsList())));
            }
        }
        TopicWatch watch = watches.get(topic.getName());
        if (watch != null) {
            watch.described(topic);
        }
    }

    /** From the last description that had any. Any thread. */
    public Optional<Partners> partners(String topic, int partition) {
        return Optional.ofNullable(partners.get(new PartitionKey(topic, partition)));
    }

    private static Leadership newer(Leadership known, Leadership heard) {
        if (heard.groupId() != known.groupId()) {
            // Group ids ascend: the higher one belongs to the topic that was created last.
            return heard.groupId() > known.groupId() ? heard : known;
        }
        boolean newer = heard.generation() > known.generation();
        boolean fills = heard.generation() == known.generation() && known.leaderId() == 0;
        // A restore can give up a history that had higher generations. Its leader has failed, and has no successor.
        // The difference may be as small as that of an election. An outdated answer then costs one more attempt.
        boolean restored =
                known.leaderId() == 0 && heard.leaderId() != 0 && Generations.haveBreakBetween(0, heard.generation());
        return newer || fills || restored ? heard : known;
    }

    /**
     * A request to a partition's leader was refused or broken off. Notes what the node said about the leader. Until an
     * answer names it again, this node no longer counts as the leader of its generation.
     */
    void leaderFailed(String topic, int partition, Target leader, Failure failure) {
        PartitionKey key = new PartitionKey(topic, partition);
        Leadership known = leaders.getOrDefault(key, Leadership.UNKNOWN);
        if (!isRecreated(key, failure) && known.groupId() == leader.groupId()) {
            leaders.put(key, afterFailure(known, leader.node(), failure));
        }
        // Otherwise the failure is about an earlier topic of this name, and says nothing about this one.
    }

    /** A replica refused or broke off a request. That says nothing about the leader. */
    void replicaFailed(String topic, int partition, Failure failure) {
        isRecreated(new PartitionKey(topic, partition), failure);
    }

    /** Whether the failure says that the topic was created again. If so, its new group id is noted. */
    private boolean isRecreated(PartitionKey key, Failure failure) {
        long newerGroup =
                failure.is("TOPIC_RECREATED") ? failure.number("group_id").orElse(0) : 0;
        if (newerGroup <= leaders.getOrDefault(key, Leadership.UNKNOWN).groupId()) {
            return false;
        }
        leaders.put(key, new Leadership(newerGroup, 0, 0));
        return true;
    }

    public void metadataLeaderFailed(NodeConnection node, Failure failure) {
        metadataLeader = afterFailure(metadataLeader, node, failure);
    }

    private Leadership afterFailure(Leadership known, NodeConnection node, Failure failure) {
        boolean believed = known.leaderId() != 0 && nodeIdOf(node) == known.leaderId();
        Leadership doubted = believed ? new Leadership(known.groupId(), 0, known.generation()) : known;
        long generation = failure.number("generation").orElse(0);
        int leaderId = (int) failure.number("leader_id").orElse(0);
        Optional<String> address = failure.text("leader_address");
        if (failure.is("NOT_LEADER")) {
            // The address of a load balancer may have led to the leader earlier. It must not stand in for it any
            // longer.
            aliases.remove(node.address(), leaderId);
        }
        if (leaderId != 0 && address.isPresent()) {
            learnAddress(leaderId, address.get());
        }
        return generation > 0 ? newer(doubted, new Leadership(known.groupId(), leaderId, generation)) : doubted;
    }

    /** The topic was deleted: it has no leader. If another topic gets its name, that one has higher group ids. */
    public void deleted(String topic) {
        leaders.replaceAll((key, known) ->
                key.topic().equals(topic) ? new Leadership(known.groupId(), 0, known.generation()) : known);
    }

    /** The nodes agree that there is no such topic. Nothing that is known of it holds for another one of its name. */
    void forget(String topic) {
        leaders.keySet().removeIf(key -> key.topic().equals(topic));
        placements.keySet().removeIf(key -> key.topic().equals(topic));
        partners.keySet().removeIf(key -> key.topic().equals(topic));
    }

    /**
     * The normal form of the address at which this client calls a node that advertises this one.
     *
     * @throws IllegalArgumentException if it is malformed
     */
    public String addressOf(int nodeId, String advertised) {
        return Address.parse(dialer.addressOf(nodeId, advertised)).toString();
    }

    private void learnAddress(int nodeId, String text) {
        try {
            String address = addressOf(nodeId, text);
            addresses.put(nodeId, address);
            connection(address);
        } catch (IllegalArgumentException e) {
            // The node cannot be called at this address. Its information about other nodes still counts.
            addresses.remove(nodeId);
        }
    }

    /**
     * The connection to an address. Nothing is opened before the first call.
     *
     * @param address in its normal form
     */
    public NodeConnection connection(String address) {
        return connections.computeIfAbsent(address, text -> {
            NodeConnection node = new NodeConnection(loop, dialer, Address.parse(text), newBackoff(), metrics);
            if (closed) {
                node.close();
            }
            return node;
        });
    }

    /** 0 if unknown. */
    public int nodeIdOf(NodeConnection node) {
        for (Map.Entry<Integer, String> entry : addresses.entrySet()) {
            if (entry.getValue().equals(node.address())) {
                return entry.getKey();
            }
        }
        return aliases.getOrDefault(node.address(), 0);
    }

    /**
     * The failed handshake that shows this client to be set up wrongly: no node has ever answered it, and all have been
     * tried. A client that has worked keeps trying instead, since a renewed certificate may cure the failure.
     */
    public Optional<Failure> tlsMismatch() {
        if (connections.values().stream().anyMatch(node -> node.hasAnswered() || !node.hasFailed())) {
            return Optional.empty();
        }
        return connections.values().stream()
                .flatMap(node -> node.tlsFailure().stream()
                        .map(failure -> Failure.local(failure.reason(), node.address() + ": " + failure.message())))
                .findFirst();
    }

    /** Explains why a request was not served. */
    public Outage outage(Optional<Failure> lastRefusal) {
        return new Outage(
                lastRefusal,
                connections.values().stream()
                        .map(node -> node.address() + " (" + node.lastError() + ")")
                        .collect(Collectors.joining(", ")),
                connections.values().stream()
                        .filter(node -> node.hasAnswered() && !node.hasFailed())
                        .count(),
                fullDisks.stream().filter(this::isReached).toList(),
                addresses.entrySet().stream()
                        .filter(told -> !config.forwarding())
                        .filter(told -> !down.contains(told.getKey()) && !isReached(told.getKey()))
                        // A node that has answered at another address is used there.
                        .filter(told -> !aliases.containsValue(told.getKey()))
                        .map(Map.Entry::getValue)
                        .filter(address -> !connection(address).wasReached()
                                && !config.bootstrap().contains(address))
                        .toList());
    }

    /** Whether the node has an address at which the last call did not fail. */
    private boolean isReached(int nodeId) {
        return node(nodeId).filter(node -> !node.hasFailed()).isPresent();
    }

    /** Ends all calls. */
    public void close() {
        closed = true;
        lookups.values().forEach(TopicLookup::close);
        connections.values().forEach(NodeConnection::close);
    }
}

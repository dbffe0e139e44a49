/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.api;

import io.quorate.v1.DescribeClusterResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * The cluster as one node sees it.
 *
 * @param featureLevel features up to this level are on
 * @param clock the clock of the reporting node; empty if that node is not admitted
 * @param internalTopics the topics that the cluster keeps for itself; they are not among {@code topics}
 * @param security how the reporting node is protected
 * @param warnings the {@link NodeWarnings} of the reporting node
 * @param ofServices has only the fields that the services of the reporting node have set, such as the archive's
 */
public record ClusterView(
        String clusterId,
        int nodeId,
        List<NodeView> nodes,
        GroupView metadata,
        List<TopicView> topics,
        List<GroupView> localGroups,
        DiskView disk,
        ScrubView scrub,
        int maxBatchBytes,
        int featureLevel,
        Optional<ClockView> clock,
        List<TopicView> internalTopics,
        SecurityView security,
        List<String> warnings,
        DescribeClusterResponse ofServices) {
    public ClusterView {
        nodes = List.copyOf(nodes);
        topics = List.copyOf(topics);
        localGroups = List.copyOf(localGroups);
        internalTopics = List.copyOf(internalTopics);
        warnings = List.copyOf(warnings);
    }

    public ClusterView withLocalGroups(List<GroupView> otherGroups) {
        return new ClusterView(
                clusterId,
                nodeId,
                nodes,
                metadata,
                topics,
                otherGroups,
                disk,
                scrub,
                maxBatchBytes,
                featureLevel,
                clock,
                internalTopics,
                security,
                warnings,
                ofServices);
    }

    /**
     * One node of the cluster.
     *
     * @param lastContactMillis the time since the reporting node last heard it; 0 for itself, empty if never
     * @param featureLevel the highest feature level that its release knows; empty if unknown
     * @param trouble a problem of the running node and its cure; empty if there is none or {@code standing} explains it
     * @param zone empty if the node has none, or has not reported it
     * @param member whether the reporting node knows that the cluster has admitted it
     */
    public record NodeView(
            int nodeId,
            String clientAddress,
            String peerAddress,
            boolean up,
            OptionalLong lastContactMillis,
            Standing standing,
            OptionalInt featureLevel,
            String trouble,
            KafkaAddresses kafka,
            String zone,
            boolean member) {}

    public enum Standing {
        /** The node may join, but has not done so yet. */
        ADDED,
        ACTIVE,
        /** The node's replicas are moving to other nodes. */
        LEAVING,
        REMOVED,
        /** The node has lost its disk and must be readmitted. */
        LOST
    }

    /**
     * The disk of the reporting node.
     *
     * @param pendingMillis how long the current write or flush has been running; 0 if there is none
     * @param stalled whether that is too long; the node then leads no group until the disk answers
     * @param freeBytes negative if not known yet
     */
    public record DiskView(
            long pendingMillis, boolean stalled, SpaceLevel space, long freeBytes, Optional<Saturation> saturation) {}

    /** The recent work of a device that is at its limit. */
    public record Saturation(
            long bytesPerSecond, long operationsPerSecond, long operationMillis, boolean byOperations) {}

    /**
     * The progress of scrubbing on the reporting node.
     *
     * @param on whether scrubbing is enabled
     * @param running whether a pass is in progress
     * @param logsDone the logs that this pass has finished
     * @param logs the logs that this pass covers; 0 between passes
     * @param bytes the bytes that this pass has read
     * @param lastEndedMillis the time since the last pass ended; empty if none has ended since the node started
     * @param lastTookMillis the duration of the last pass
     * @param lastBytes the bytes that the last pass read
     */
    public record ScrubView(
            boolean on,
            boolean running,
            int logsDone,
            int logs,
            long bytes,
            OptionalLong lastEndedMillis,
            long lastTookMillis,
            long lastBytes) {
        /** The view of a node that does not scrub. */
        public static final ScrubView OFF = new ScrubView(false, false, 0, 0, 0, OptionalLong.empty(), 0, 0);
    }

    /**
     * The time as the reporting node sees it.
     *
     * @param nowMillis the cluster's time, in ms since 1970
     * @param aheadMillis how far the node's own clock is ahead of that; negative if it is behind
     * @param undecidedMillis the gap between two equally large sets of clocks that disagree; 0 if the clocks agree
     * @param leapMillis the size of an unconfirmed leap of all clocks; negative if backwards, 0 if there is none
     * @param doubtedMillis how much longer retention ignores that leap, unless the clocks return first
     */
    public record ClockView(
            long nowMillis, long aheadMillis, long undecidedMillis, long leapMillis, long doubtedMillis) {}

    /**
     * The ports of the reporting node.
     *
     * @param beyondLoopback whether any port listens on an address that other machines may reach
     * @param tlsMode "off", "accept", "prefer" or "require"
     * @param tlsProvider the implementation of TLS; empty without TLS
     * @param certificateExpiresMillis in ms since 1970; empty without TLS
     * @param tlsTrouble why changed TLS files were not loaded; empty if they were
     * @param authorityExpiresFirst whether an authority sets the time at which the certificate expires
     * @param plainTextUses gRPC connections and HTTP requests in plain text that the node has taken while it has TLS
     */
    public record PortsView(
            boolean beyondLoopback,
            String tlsMode,
            String tlsProvider,
            OptionalLong certificateExpiresMillis,
            int plainConnections,
            int tlsConnections,
            long failedHandshakes,
            long refusedConnections,
            String tlsTrouble,
            boolean authorityExpiresFirst,
            long plainTextUses) {
        public static final PortsView PLAIN_ON_LOOPBACK =
                new PortsView(false, "off", "", OptionalLong.empty(), 0, 0, 0, 0, "", false, 0);

        public boolean hasTls() {
            return !tlsMode.equals("off");
        }

        public boolean exposedWithoutTls() {
            return beyondLoopback && !tlsMode.equals("require");
        }
    }

    /**
     * How the reporting node is protected.
     *
     * @param mode empty while the node does not know it
     * @param stale whether the node refuses clients, because its users and rights may be out of date
     * @param revision counts the changes of users and rights that the node has applied
     * @param auditWaiting audit events that the node has not stored yet
     * @param auditDropped audit events that the node has dropped since its start
     * @param warnings problems and their cures
     */
    public record SecurityView(
            Optional<SecurityMode> mode,
            PortsView ports,
            boolean exposedWithoutLogin,
            boolean stale,
            long revision,
            long auditWaiting,
            long auditDropped,
            List<IssuerView> issuers,
            List<String> warnings) {}

    /** @param failing whether the latest fetch of its keys has failed */
    public record IssuerView(String name, int keys, boolean failing) {}

    public enum SpaceLevel {
        PLENTY,
        /** Free space is below the low watermark. */
        LOW,
        /** Free space is below the critical watermark, so appends are refused. */
        FULL
    }

    /**
     * @param settings the effective settings, with the cluster's limits applied
     * @param earlierPartitionCounts the numbers of partitions from which the topic has grown, rising
     * @param fullNamespace the prefix of its namespace while that is at its limit of stored bytes
     * @param link the link that keeps clients from appending, until its promotion is finished
     */
    public record TopicView(
            String name,
            int replicationFactor,
            TopicSettings settings,
            List<PartitionView> partitions,
            List<Integer> earlierPartitionCounts,
            String unfinishedRestore,
            Optional<String> fullNamespace,
            Optional<String> link) {
        public TopicView(
                String name,
                int replicationFactor,
                TopicSettings settings,
                List<PartitionView> partitions,
                List<Integer> earlierPartitionCounts,
                String unfinishedRestore,
                Optional<String> fullNamespace) {
            this(
                    name,
                    replicationFactor,
                    settings,
                    partitions,
                    earlierPartitionCounts,
                    unfinishedRestore,
                    fullNamespace,
                    Optional.empty());
        }

        public TopicView {
            partitions = List.copyOf(partitions);
            earlierPartitionCounts = List.copyOf(earlierPartitionCounts);
        }

        /** Returns the topic as Kafka's clients see it: with the number of replicas that was asked for. */
        public TopicView asListed() {
            int count = settings.listedReplicas(replicationFactor);
            return count == replicationFactor
                    ? this
                    : new TopicView(
                            name,
                            count,
                            settings,
                            partitions.stream()
                                    .map(partition -> partition.listing(count))
                                    .toList(),
                            earlierPartitionCounts,
                            unfinishedRestore,
                            fullNamespace,
                            link);
        }
    }

    /**
     * @param replicas the nodes of the placement; the first is the preferred leader
     * @param leaderId 0 if unknown
     * @param leaving the nodes whose replica is being removed
     * @param joining the nodes whose replica is being added
     * @param partners the group ids of the partition in the clusters that a link has copied it from
     */
    public record PartitionView(
            int partition,
            long groupId,
            List<Integer> replicas,
            int leaderId,
            long generation,
            List<Integer> leaving,
            List<Integer> joining,
            List<Long> partners) {
        public PartitionView(
                int partition,
                long groupId,
                List<Integer> replicas,
                int leaderId,
                long generation,
                List<Integer> leaving,
                List<Integer> joining) {
            this(partition, groupId, replicas, leaderId, generation, leaving, joining, List.of());
        }

        public PartitionView {
            partners = List.copyOf(partners);
            replicas = List.copyOf(replicas);
            leaving = List.copyOf(leaving);
            joining = List.copyOf(joining);
        }

        /**
         * Keeps the first replicas, and one leaving node for each of them that joins. A leader that is not among these
         * takes the last place, so the preferred leader stays first.
         */
        public PartitionView listing(int count) {
            List<Integer> first = new ArrayList<>(replicas.subList(0, Math.min(count, replicas.size())));
            List<Integer> replaced = new ArrayList<>(leaving.stream()
                    .limit(joining.stream().filter(first::contains).count())
                    .toList());
            if (leaderId != 0 && !first.contains(leaderId) && !replaced.contains(leaderId)) {
                List<Integer> nodes = replaced.isEmpty() ? first : replaced;
                nodes.set(nodes.size() - 1, leaderId);
            }
            return new PartitionView(
                    partition,
                    groupId,
                    first,
                    leaderId,
                    generation,
                    replaced,
                    joining.stream().filter(first::contains).toList(),
                    partners);
        }
    }

    public enum ReplicaRole {
        FOLLOWER,
        PRE_CANDIDATE,
        CANDIDATE,
        LEADER,
        /** The replica's log is damaged. It does not vote, append or read until it is repaired from its peers. */
        QUARANTINED,
        FAILED
    }

    /**
     * One follower as its leader sees it.
     *
     * @param lagEntries how many entries the follower lacks, as far as the leader knows
     * @param lagBytes the approximate size of those entries; empty if unknown
     * @param laggingMillis how long the follower has been behind; empty if it is not
     * @param silentMillis the time since its last message
     * @param replicating true if entries are streamed to it, false while the leader looks for where their logs match
     * @param installing whether it is receiving a snapshot, because the entries that it needs are trimmed
     * @param receivedIndex the highest index that is known to have reached it, durable or not
     */
    public record FollowerView(
            int nodeId,
            long matchIndex,
            long lagEntries,
            OptionalLong lagBytes,
            OptionalLong laggingMillis,
            long silentMillis,
            boolean replicating,
            boolean installing,
            long receivedIndex) {

        public FollowerView laggingFor(OptionalLong millis) {
            return new FollowerView(
                    nodeId,
                    matchIndex,
                    lagEntries,
                    lagBytes,
                    millis,
                    silentMillis,
                    replicating,
                    installing,
                    receivedIndex);
        }
    }

    /**
     * The oldest open transaction of a partition.
     *
     * @param name empty if the caller may not describe it
     * @param beganMillis when it came to the partition, by the cluster's clock
     * @param openMillis the time since then
     * @param open the transactions that are open in the partition, including this one
     */
    public record TransactionView(String name, long stableOffset, long beganMillis, long openMillis, int open) {
        public TransactionView withoutName() {
            return new TransactionView("", stableOffset, beganMillis, openMillis, open);
        }
    }

    /**
     * One replica on this node.
     *
     * @param topic empty for the metadata group
     * @param failure empty if the replica is healthy
     * @param lastTerm the term of the last entry in its log; 0 if there is none
     * @param followers empty unless the replica leads
     * @param uncommittedMillis how long a leader has had waiting entries without committing any; 0 if none wait
     * @param compaction empty unless the topic is compacted, or was
     */
    public record GroupView(
            long groupId,
            String topic,
            int partition,
            ReplicaRole role,
            long generation,
            int leaderId,
            long commitIndex,
            long lastIndex,
            long highWatermark,
            List<Integer> voters,
            String failure,
            long lastTerm,
            long appliedIndex,
            List<FollowerView> followers,
            long uncommittedMillis,
            Optional<CompactionStatus> compaction,
            Optional<TransactionView> oldestTransaction) {
        public GroupView {
            voters = List.copyOf(voters);
            followers = List.copyOf(followers);
        }

        /** The view of a replica whose log is not open. */
        public static GroupView withoutLog(
                long groupId, String topic, int partition, ReplicaRole role, List<Integer> voters, String failure) {
            return new GroupView(
                    groupId,
                    topic,
                    partition,
                    role,
                    0,
                    0,
                    0,
                    0,
                    0,
                    voters,
                    failure,
                    0,
                    0,
                    List.of(),
                    0,
                    Optional.empty(),
                    Optional.empty());
        }

        public GroupView withCompaction(CompactionStatus status) {
            return with(leaderId, followers, Optional.of(status), oldestTransaction);
        }

        public GroupView withOldestTransaction(TransactionView oldest) {
            return with(leaderId, followers, compaction, Optional.of(oldest));
        }

        public GroupView withFollowers(List<FollowerView> those) {
            return with(leaderId, those, compaction, oldestTransaction);
        }

        public GroupView withoutLeader() {
            return with(0, followers, compaction, oldestTransaction);
        }

        private GroupView with(
                int leader,
                List<FollowerView> those,
                Optional<CompactionStatus> status,
                Optional<TransactionView> oldest) {
            return new GroupView(
                    groupId,
                    topic,
                    partition,
                    role,
                    generation,
                    leader,
                    commitIndex,
                    lastIndex,
                    highWatermark,
                    voters,
                    failure,
                    lastTerm,
                    appliedIndex,
                    those,
                    uncommittedMillis,
                    status,
                    oldest);
        }
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.virtual.queues;

import static io.quorate.node.virtual.CompactedTopic.TABLE;
import static io.quorate.node.virtual.VirtualCluster.plain;
import static io.quorate.node.virtual.queues.Workers.QUEUE;
import static io.quorate.node.virtual.queues.Workers.request;
import static io.quorate.node.virtual.queues.Workers.valuesOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.node.api.ArchiveTrouble;
import io.quorate.node.api.QueueSetting;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.api.TopicSetting;
import io.quorate.node.api.TopicSettings;
import io.quorate.node.queues.letters.DeadLetterSender;
import io.quorate.node.seam.PeerMessage;
import io.quorate.node.virtual.ArchivedCluster;
import io.quorate.node.virtual.CompactedTopic;
import io.quorate.node.virtual.VirtualCluster;
import io.quorate.node.virtual.VirtualNode;
import io.quorate.node.virtual.WorkedQueue;
import io.quorate.raft.message.AppendRequest;
import io.quorate.v1.QueueRecord;
import io.quorate.v1.Settlements;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("A queue whose leader cannot commit or read")
class QueueOutagesTest {
    private VirtualCluster cluster;
    private CompactedTopic topic;
    private Workers workers;
    private VirtualNode leader;

    private void start(VirtualCluster started, TopicSettings settings) {
        cluster = started;
        topic = new CompactedTopic(cluster, settings);
        cluster.topic("dead");
        cluster.alter("dead", TopicSettings.Change.NONE.with(TopicSetting.TAKES_DEAD_LETTERS, true), 0)
                .value();
        workers = new Workers(cluster);
        workers.createQueue(
                Map.of(QueueSetting.LOCK_MS.name(), "1h", QueueSetting.DEAD_LETTER_TOPIC.name(), "dead"),
                TABLE.topic());
        leader = cluster.leader(TABLE);
        cluster.append(TABLE, plain("a"));
    }

    private void exhaust(List<VirtualNode> nodes) {
        nodes.forEach(node -> node.disk().leaveFree(VirtualCluster.DISK.criticalFreeBytes() / 2));
        cluster.run(2_000);
    }

    private List<VirtualNode> followers() {
        return cluster.all().stream().filter(node -> node != leader).toList();
    }

    private void freeDisks() {
        cluster.all().forEach(node -> node.disk().limitCapacity(Long.MAX_VALUE));
        cluster.run(3_000);
    }

    private Settlements.Builder acceptNext() {
        return Settlements.newBuilder().addAccept(workers.next(leader).getReceipt());
    }

    private long lag() {
        return new WorkedQueue(cluster, QUEUE, TABLE).figures().lag();
    }

    @Test
    @DisplayName("goes on without one follower whose disk is exhausted, and that one catches up")
    void oneExhaustedFollower() {
        start(VirtualCluster.started(3), TopicSettings.DEFAULT);
        exhaust(followers().subList(0, 1));

        assertEquals(Map.of(), workers.settle(leader, acceptNext()).value().failed());

        freeDisks();
        leader.crash();
        assertEquals(0, lag());
    }

    @Test
    @DisplayName("answers a settlement in time although the disks of both followers are exhausted")
    void stalledSettlement() {
        start(VirtualCluster.started(3), TopicSettings.DEFAULT);
        Settlements.Builder accept = acceptNext();
        exhaust(followers());

        for (int attempt = 0; attempt < 2; attempt++) {
            assertEquals(
                    Reason.LEADERSHIP_LOST,
                    workers.settle(leader, accept).refusal().reason());
        }

        freeDisks();
        assertEquals(Map.of(), workers.settle(leader, accept).value().failed());
        assertEquals(0, lag());
    }

    @ParameterizedTest
    @ValueSource(ints = {3_100, 6_000})
    @DisplayName("counts no delivery whose lock is committed after the asking node has given up")
    void stalledLock(int stallMillis) {
        start(VirtualCluster.started(3), TopicSettings.DEFAULT);
        exhaust(followers());

        VirtualCluster.Answer<?> late =
                workers.begin(followers().get(0), request().setWaitMs(0));
        cluster.run(stallMillis);
        assertTrue(late.isRefused());

        freeDisks();
        assertEquals(
                List.of(1),
                workers.receive(leader, request().setWaitMs(0)).stream()
                        .map(QueueRecord::getDeliveries)
                        .toList());
    }

    private void startTiered() {
        start(
                new ArchivedCluster(1).cluster,
                TopicSettings.DEFAULT
                        .with(TopicSetting.REMOTE_STORAGE_ENABLE, true)
                        .with(TopicSetting.LOCAL_RETENTION_MS, 0L)
                        .with(TopicSetting.SEGMENT_MS, 1_000L));
    }

    /** The restart empties the caches. */
    private void loseBucket() {
        topic.await("the upload", () -> topic.base(leader).manifest().remoteBytes() > 0);
        leader.crash();
        leader.bucket.trouble = ArchiveTrouble.Kind.ABSENT;
        leader.start();
        cluster.awaitReady();
        cluster.awaitLastingLeaders();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @DisplayName("does not look empty while its next record is in a bucket that fails")
    void unreadableRecord(boolean hasRow) {
        startTiered();
        if (hasRow) {
            workers.settle(
                    leader,
                    Settlements.newBuilder().addHandBack(workers.next(leader).getReceipt()));
        }
        loseBucket();

        for (int waitMillis : List.of(0, 2_020)) {
            VirtualCluster.Answer<?> answer =
                    workers.await(workers.begin(leader, request().setWaitMs(waitMillis)));
            assertTrue(
                    answer.refusal().message().contains("bucket"),
                    answer.refusal().message());
        }

        leader.bucket.trouble = null;
        assertEquals(List.of("a"), valuesOf(workers.receive(leader, request())));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @DisplayName("does not look empty to a call without a wait while its next record is in a bucket that is slow")
    void slowRead(boolean hasRow) {
        startTiered();
        if (hasRow) {
            workers.settle(
                    leader,
                    Settlements.newBuilder().addHandBack(workers.next(leader).getReceipt()));
        }
        loseBucket();
        leader.crash();
        leader.bucket.trouble = null;
        leader.bucketHangs = true;
        leader.start();
        cluster.awaitReady();
        cluster.awaitLastingLeaders();

        String why = workers.await(workers.begin(leader, request().setWaitMs(0)))
                .refusal()
                .message();
        assertTrue(why.contains("still reading"), why);

        leader.bucketHangs = false;
        List.copyOf(leader.callsInBucket).forEach(Runnable::run);
        assertEquals(List.of("a"), valuesOf(workers.receive(leader, request())));
    }

    @Test
    @DisplayName("does not look empty to a call without a wait when its leader has just frozen")
    void frozenLeader() {
        start(VirtualCluster.started(3), TopicSettings.DEFAULT);
        leader.freeze(60_000);

        var answer = workers.await(workers.begin(followers().get(0), request().setWaitMs(0)));

        assertTrue(answer.isRefused() || valuesOf(answer.value().records()).equals(List.of("a")));
    }

    @Test
    @DisplayName("names the bucket as the reason why a dead letter waits")
    void unreadableDeadRecord() {
        startTiered();
        String receipt = workers.next(leader).getReceipt();
        loseBucket();

        workers.settle(leader, Settlements.newBuilder().addReject(receipt)).value();
        cluster.run(2_000);

        String why = VirtualCluster.valueOf(leader.api().service(DeadLetterSender.class))
                .whyStuck(topic.groupId, QUEUE)
                .orElse("no reason");
        assertTrue(why.contains("bucket"), why);
        leader.bucket.trouble = null;
        cluster.poll("the dead letter", () -> lag() == 0);
    }

    @Test
    @DisplayName("stores one letter, however long the dead-letter topic cannot commit it")
    void stalledLetter() {
        start(VirtualCluster.started(3), TopicSettings.DEFAULT);
        TopicPartition dead = new TopicPartition("dead", 0);
        long groupId = VirtualCluster.marks(cluster.leader(dead), dead).groupId();
        cluster.network().drop((from, message) -> carriesEntries(message, groupId));

        workers.settle(
                        leader,
                        Settlements.newBuilder().addReject(workers.next(leader).getReceipt()))
                .value();
        cluster.run(20_000);
        assertEquals(1, lag());

        cluster.network().drop((from, message) -> false);
        cluster.poll("the dead letter", () -> lag() == 0);
        assertEquals(
                1,
                cluster.read(cluster.leader(dead), dead, VirtualCluster.from(0))
                        .entries
                        .size());
    }

    static boolean carriesEntries(PeerMessage message, long groupId) {
        return message instanceof PeerMessage.ForGroup raft
                && raft.groupId() == groupId
                && raft.message() instanceof AppendRequest append
                && !append.entries().isEmpty();
    }

    @Test
    @DisplayName("gives each lock its full time again after it has refused renewals for an exhausted disk")
    void refusedRenewals() {
        cluster = VirtualCluster.started(1);
        leader = cluster.node(1);
        cluster.append(cluster.topic("jobs"), plain("renewed", "forgotten"));
        workers = new Workers(cluster);
        workers.createQueue(Map.of(QueueSetting.LOCK_MS.name(), "5s"), "jobs");
        String receipt =
                workers.receive(leader, request().setMaxRecords(2)).get(0).getReceipt();
        Settlements.Builder renew = Settlements.newBuilder().addRenew(receipt);
        exhaust(List.of(leader));
        assertTrue(workers.settle(leader, renew).isRefused());
        cluster.run(5_000);

        freeDisks();

        assertEquals(Map.of(), workers.settle(leader, renew).value().failed());
        assertEquals(List.of("forgotten"), valuesOf(workers.receive(leader, request())));
    }
}

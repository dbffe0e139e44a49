/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.virtual.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Descriptors.FieldDescriptor;
import io.quorate.internal.v1.IssuerCommand;
import io.quorate.internal.v1.StoredIssuer;
import io.quorate.node.api.ClusterChange;
import io.quorate.node.api.ClusterView;
import io.quorate.node.api.KafkaAddresses;
import io.quorate.node.api.Refusal;
import io.quorate.node.cluster.security.AccessChange;
import io.quorate.node.feature.Feature;
import io.quorate.node.seam.PeerMessage;
import io.quorate.node.virtual.SecuredCluster;
import io.quorate.node.virtual.VirtualCluster;
import io.quorate.node.virtual.VirtualNode;
import io.quorate.v1.IssuerSettings;
import io.quorate.wire.oidc.TestIssuer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The feature level of a cluster")
public class FeatureLevelTest {
    private static final int LATEST = Feature.HIGHEST_LEVEL;

    /** The ids of the nodes that act like a release without feature levels. */
    private final Set<Integer> old = new TreeSet<>();

    private VirtualCluster cluster(int size) {
        return withOldNodes(new VirtualCluster(size));
    }

    private VirtualCluster withOldNodes(VirtualCluster cluster) {
        cluster.network()
                .speak((from, to, message) -> message instanceof PeerMessage.Status status && old.contains(from.value())
                        ? asTheFirstRelease(status)
                        : message);
        return cluster;
    }

    public static PeerMessage asTheFirstRelease(PeerMessage.Status status) {
        return new PeerMessage.Status(
                status.clientAddress(),
                status.incarnation(),
                status.leads(),
                status.complete(),
                status.diskFull(),
                status.diskStalled(),
                status.admission(),
                status.peerAddress(),
                0,
                Optional.empty(),
                PeerMessage.Lineage.NONE,
                KafkaAddresses.NONE,
                "",
                PeerMessage.ListSync.NONE);
    }

    /** Starts a cluster that stays at level 0. */
    public static VirtualCluster ofTheFirstRelease(int nodes) {
        VirtualCluster cluster = new VirtualCluster(nodes);
        cluster.network()
                .speak((from, to, message) ->
                        message instanceof PeerMessage.Status status ? asTheFirstRelease(status) : message);
        cluster.all().forEach(VirtualNode::start);
        cluster.awaitReady();
        return cluster;
    }

    private static VirtualCluster start(VirtualCluster cluster) {
        cluster.all().forEach(VirtualNode::start);
        cluster.awaitReady();
        return cluster;
    }

    private static int level(VirtualNode node) {
        return node.api().view().featureLevel();
    }

    private static void awaitLatest(VirtualCluster cluster) {
        cluster.await("all nodes to know of the latest level", () -> cluster.running().stream()
                .allMatch(node -> level(node) == LATEST));
    }

    @Test
    @DisplayName("rises to the latest soon after all nodes run the latest release, and survives restarts")
    void newCluster() {
        VirtualCluster cluster = start(cluster(3));
        awaitLatest(cluster);

        cluster.all().forEach(VirtualNode::crash);
        start(cluster);

        awaitLatest(cluster);
    }

    @Test
    @DisplayName("rises when the last node of an older release restarts with the latest one")
    void lastNode() {
        old.addAll(List.of(1, 2, 3));
        VirtualCluster cluster = start(cluster(3));
        VirtualNode last = follower(cluster);
        old.retainAll(List.of(last.id().value()));

        cluster.run(5_000);
        assertEquals(0, level(cluster.metadataLeader()));
        assertEquals(OptionalInt.of(0), knownTo(cluster, last));

        last.kill();
        cluster.run(5_000);
        assertEquals(0, level(cluster.metadataLeader()), "a node that is down may come back with the older release");

        old.clear();
        last.start();
        awaitLatest(cluster);
        assertEquals(OptionalInt.of(LATEST), knownTo(cluster, last));
    }

    @Test
    @DisplayName("waits for a node that has lost its disk until it runs the latest release, not for its readmission")
    void lostDisk() {
        old.addAll(List.of(1, 2, 3));
        VirtualCluster cluster = start(cluster(3));
        VirtualNode lost = follower(cluster);
        lost.kill();
        lost.loseDisk();
        old.retainAll(List.of(lost.id().value()));
        lost.start();
        cluster.run(3_000);
        assertEquals(0, level(cluster.metadataLeader()));

        old.clear();

        cluster.await("the latest level", () -> level(cluster.metadataLeader()) == LATEST);
        assertEquals(false, lost.api().isReady());
    }

    @Test
    @DisplayName("must have risen before idle nodes send signs of life that an older release would not hear")
    void signsOfLife() {
        old.add(3);
        VirtualCluster cluster = withOldNodes(new VirtualCluster(3, VirtualCluster.RAFT.quiescingAfter(10)));
        cluster.network().keepFromLeadingRegistry(cluster.node(3).id());
        Set<Integer> senders = new TreeSet<>();
        cluster.network().tap((from, message) -> {
            if (message instanceof PeerMessage.SignOfLife) {
                senders.add(from.value());
            }
        });
        start(cluster).topic("orders");

        cluster.run(5_000);
        assertEquals(Set.of(), senders);

        old.clear();
        cluster.run(5_000);
        assertEquals(Set.of(1, 2, 3), senders);
    }

    private static VirtualNode follower(VirtualCluster cluster) {
        VirtualNode leader = cluster.metadataLeader();
        return cluster.running().stream()
                .filter(node -> node != leader)
                .findFirst()
                .orElseThrow();
    }

    private static OptionalInt knownTo(VirtualCluster cluster, VirtualNode node) {
        return cluster.metadataLeader().api().view().nodes().stream()
                .filter(view -> view.nodeId() == node.id().value())
                .map(ClusterView.NodeView::featureLevel)
                .findFirst()
                .orElseThrow();
    }

    @Test
    @DisplayName("keeps a new node of an older release from being admitted until it is upgraded")
    void newcomer() {
        VirtualCluster cluster = start(cluster(3));
        awaitLatest(cluster);
        old.add(4);
        cluster.change(new ClusterChange.AddNode(4, "peer-4:75")).value();
        VirtualNode newcomer = cluster.prepare(4);
        newcomer.start();

        cluster.run(5_000);
        assertEquals(false, newcomer.api().isReady());

        old.clear();
        cluster.await("node 4 to be admitted", () -> newcomer.api().isReady());
    }

    @Test
    @DisplayName("is the reason why a node of an older release is not readmitted")
    void readmission() {
        VirtualCluster cluster = start(cluster(3));
        awaitLatest(cluster);
        VirtualNode lost = follower(cluster);
        int id = lost.id().value();
        lost.kill();
        lost.loseDisk();
        old.add(id);
        lost.start();
        cluster.run(2_000);

        Refusal refusal = cluster.change(new ClusterChange.ReadmitNode(id)).refusal();

        assertEquals(Refusal.Reason.CHANGE_REFUSED, refusal.reason());
        assertTrue(
                refusal.message().startsWith("node " + id + " runs an older release: it knows features up to level 0"),
                refusal.message());
    }

    @Test
    @DisplayName("refuses each later setting of an issuer by its name while the nodes know only level 3")
    void issuerOptions() {
        VirtualCluster three = new VirtualCluster(3);
        three.network()
                .speak((from, to, message) ->
                        message instanceof PeerMessage.Status status ? atLevelThree(status) : message);
        three.all().forEach(node -> SecuredCluster.start(node, SecuredCluster.WITH_FILE));
        three.awaitReady();
        three.await(
                "level 3", () -> SecuredCluster.security(three.metadataLeader()).has(Feature.ISSUERS));
        IssuerCommand plain = new TestIssuer().withFixedKeys();
        SecuredCluster.change(three, new AccessChange.OfIssuer(plain)).value();

        for (String name : List.of("audience_claim", "parameters", "use_id_token", "confidential", "redirect_uri")) {
            FieldDescriptor field = IssuerSettings.getDescriptor().findFieldByName(name);
            StoredIssuer.Builder row = plain.getAdd().toBuilder();
            row.getSettingsBuilder().setField(field, field.getDefaultValue());
            for (IssuerCommand.Builder command : List.of(
                    IssuerCommand.newBuilder().setAdd(row),
                    IssuerCommand.newBuilder().setAlter(row))) {
                AccessChange change = new AccessChange.Once("request", new AccessChange.OfIssuer(command.build()));
                String refusal = SecuredCluster.change(three, change).refusal().message();
                assertTrue(refusal.contains("issuers with " + name + " need feature level 4"), refusal);
            }
        }
    }

    public static PeerMessage atLevelThree(PeerMessage.Status status) {
        return new PeerMessage.Status(
                status.clientAddress(),
                status.incarnation(),
                status.leads(),
                status.complete(),
                status.diskFull(),
                status.diskStalled(),
                status.admission(),
                status.peerAddress(),
                3,
                status.clock(),
                status.lineage(),
                status.kafka(),
                status.zone(),
                status.sync());
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.support;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.quorate.client.ClientConfig;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.protocol.rpc.ErrorMapping;
import io.quorate.v1.ClusterServiceGrpc;
import io.quorate.v1.DescribeClusterRequest;
import io.quorate.v1.DescribeClusterResponse;
import io.quorate.v1.DescribeGroupRequest;
import io.quorate.v1.DescribeGroupResponse;
import io.quorate.v1.GroupServiceGrpc;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("sockets")
@DisplayName("A support bundle's question to a coordinator")
class NodeCallsTest {
    private final List<Server> servers = new ArrayList<>();
    private final Map<Integer, DescribeClusterResponse> views = new TreeMap<>();
    private final List<String> missing = new ArrayList<>();

    @AfterEach
    void stop() {
        servers.forEach(Server::shutdownNow);
    }

    @Test
    @DisplayName("is answered by the next leader if the leadership moves meanwhile")
    void followsLeader() throws IOException {
        startNode(1, Refusal.of(Reason.NO_LEADER, "an election"), notLeader(2));
        startNode(2);

        assertTrue(askNode1().isPresent());
        assertEquals(List.of(), missing);
    }

    @Test
    @DisplayName("is noted as missing if the next leader has not answered the bundle")
    void leaderIsSilent() throws IOException {
        startNode(1, notLeader(2));

        assertEquals(Optional.empty(), askNode1());
        assertEquals(List.of("the bundle lacks the group: node 2 has not answered"), missing);
    }

    private static Refusal notLeader(int leader) {
        return Refusal.of(Reason.NOT_LEADER, "another node leads").with("leader_id", leader);
    }

    private Optional<DescribeGroupResponse> askNode1() {
        ClientConfig config = ClientConfig.of("127.0.0.1:" + servers.get(0).getPort());
        try (NodeCalls calls = new NodeCalls(config, views, Duration.ofMinutes(1), missing)) {
            return calls.askLeader(
                    1,
                    "the group",
                    GroupServiceGrpc.getDescribeGroupMethod(),
                    DescribeGroupRequest.getDefaultInstance());
        }
    }

    /** The node gives these refusals in turn, and then answers. */
    private void startNode(int id, Refusal... first) throws IOException {
        Queue<Refusal> refusals = new ConcurrentLinkedQueue<>(List.of(first));
        DescribeClusterResponse.Builder view =
                DescribeClusterResponse.newBuilder().setNodeId(id);
        DescribeClusterResponse identity = view.build();
        Server server = NettyServerBuilder.forAddress(
                        new InetSocketAddress("127.0.0.1", 0), InsecureServerCredentials.create())
                .addService(new ClusterServiceGrpc.ClusterServiceImplBase() {
                    @Override
                    public void describeCluster(
                            DescribeClusterRequest request, StreamObserver<DescribeClusterResponse> answer) {
                        answer.onNext(identity);
                        answer.onCompleted();
                    }
                })
                .addService(new GroupServiceGrpc.GroupServiceImplBase() {
                    @Override
                    public void describeGroup(
                            DescribeGroupRequest request, StreamObserver<DescribeGroupResponse> answer) {
                        if (refusals.isEmpty()) {
                            answer.onNext(DescribeGroupResponse.getDefaultInstance());
                            answer.onCompleted();
                        } else {
                            answer.onError(ErrorMapping.toStatus(refusals.remove()));
                        }
                    }
                })
                .build()
                .start();
        servers.add(server);
        view.addNodesBuilder().setNodeId(id).setClientAddress("127.0.0.1:" + server.getPort());
        views.put(id, view.build());
    }
}

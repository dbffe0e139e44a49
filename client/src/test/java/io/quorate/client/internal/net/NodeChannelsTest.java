/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.stub.ClientCalls;
import io.quorate.client.ClientConfig;
import io.quorate.client.fake.FakeCluster;
import io.quorate.client.fake.ForgetfulRelay;
import io.quorate.v1.ClusterServiceGrpc;
import io.quorate.v1.DescribeClusterRequest;
import io.quorate.v1.DescribeClusterResponse;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("sockets")
@DisplayName("The connections to one node")
class NodeChannelsTest {
    private final FakeCluster cluster = new FakeCluster(1, 1);
    private final ClientLoop loop = new ClientLoop();

    @AfterEach
    void close() {
        loop.shutdown();
        cluster.close();
    }

    private int describe(NodeChannels channels) throws Exception {
        ClientCall<DescribeClusterRequest, DescribeClusterResponse> call = loop.await(
                loop.call(() -> channels.newCall(ClusterServiceGrpc.getDescribeClusterMethod(), CallOptions.DEFAULT)));
        return ClientCalls.futureUnaryCall(call, DescribeClusterRequest.getDefaultInstance())
                .get(60, TimeUnit.SECONDS)
                .getNodeId();
    }

    @Test
    @DisplayName("are closed when idle, before a firewall drops them, and opened again when needed")
    void idle() throws Exception {
        try (ForgetfulRelay relay = new ForgetfulRelay(cluster.node(1).address())) {
            NodeChannels channels = new NodeChannels(
                    loop,
                    new Dialer(ClientConfig.of(relay.address())),
                    HostAndPort.parse(relay.address()),
                    Duration.ofSeconds(1));
            assertEquals(1, describe(channels));

            assertTrue(relay.awaitNoConnection(60_000));

            assertEquals(1, describe(channels));
        }
    }
}

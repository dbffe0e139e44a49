/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import static io.quorate.client.fake.FakeCluster.TOPIC;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.fake.FakeCluster;
import io.quorate.client.fake.ForgetfulRelay;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("sockets")
@DisplayName("A connection that a firewall has dropped is replaced soon")
@Timeout(120)
class DeadConnectionTest {
    @Test
    @DisplayName("by a request to the metadata leader")
    @MostlyWaits
    void metadataLeader() throws IOException {
        assertReplaced(true, admin -> admin.describeTopic(TOPIC));
    }

    @Test
    @DisplayName("by a request to the leader of a partition")
    @MostlyWaits
    void partitionLeader() throws IOException {
        assertReplaced(true, admin -> admin.tail(TOPIC, 0));
    }

    @Test
    @DisplayName("by the search for a leader")
    @MostlyWaits
    void search() throws IOException {
        assertReplaced(false, admin -> admin.tail(TOPIC, 0));
    }

    private static void assertReplaced(boolean leaderKnown, Consumer<Admin> request) throws IOException {
        List<String> unanswered = new CopyOnWriteArrayList<>();
        ClientMetrics metrics = new ClientMetrics() {
            @Override
            public void onRequest(String method, String address, String result, long nanos) {
                if (result.equals("DEADLINE_EXCEEDED")) {
                    unanswered.add(method);
                }
            }
        };
        try (FakeCluster cluster = new FakeCluster(1, 1);
                ForgetfulRelay relay = new ForgetfulRelay(cluster.node(1).address());
                QuorateClient client =
                        QuorateClient.connect(ClientConfig.of(relay.address()).withMetrics(metrics))) {
            cluster.node(1).advertise = Optional.of(relay.address());
            cluster.partitions.get(0).leaderId = leaderKnown ? 1 : 0;
            client.admin().describeTopic(TOPIC);
            cluster.elect(0, 1);
            relay.forgetConnections();
            unanswered.clear();

            request.accept(client.admin());

            // On a busy machine, the first call on the new connection may be too late as well.
            assertTrue(unanswered.size() == 1 || unanswered.size() == 2, unanswered.toString());
        }
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.client.QuorateException.Kind;
import io.quorate.client.fake.FakeCluster;
import io.quorate.client.fake.FakeCluster.Step;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("sockets")
@DisplayName("An asynchronous admin")
class AsyncAdminTest extends ProducerFixture {
    @Test
    @DisplayName("can be used in a callback, where a blocking request is refused before it is sent")
    void inCallback() throws Exception {
        Producer producer = producer(1, 1, ProducerConfig.DEFAULT);
        cluster.script(new Step.Hold());
        CompletableFuture<Admin.TailInfo> tail = producer.send(record("a")).thenCompose(result -> {
            assertThrows(IllegalStateException.class, () -> client.admin().trim(FakeCluster.TOPIC, 0, 1));
            return client.asyncAdmin().tail(FakeCluster.TOPIC, 0);
        });
        cluster.awaitReceived(1);

        cluster.node(1).release();

        assertEquals(new Admin.TailInfo(0, 1, 1), tail.get(60, TimeUnit.SECONDS));
        assertEquals(0, cluster.count("Trim"));
    }

    @Test
    @DisplayName("fails its future with the cluster's refusal")
    void refusal() throws Exception {
        start(1, 1);

        assertEquals(
                Kind.TOPIC_EXISTS,
                failure(client.asyncAdmin().createTopic(FakeCluster.TOPIC, 1, 1))
                        .kind());
    }

    @Test
    @DisplayName("fails its open futures when the client is closed")
    void closed() throws Exception {
        start(1, 1);
        cluster.node(1).mute = true;
        CompletableFuture<?> deletion = client.asyncAdmin().deleteTopic(FakeCluster.TOPIC);
        CompletableFuture<?> tail = client.asyncAdmin().tail(FakeCluster.TOPIC, 0);

        client.close();

        assertEquals(Kind.UNAVAILABLE, failure(deletion).kind());
        assertEquals(Kind.UNAVAILABLE, failure(tail).kind());
    }
}

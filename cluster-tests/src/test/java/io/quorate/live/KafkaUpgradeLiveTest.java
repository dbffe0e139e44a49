/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.ReleasedBuild;
import io.quorate.kafka.RawClient;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("releases")
@DisplayName("The Kafka port of a cluster that is being upgraded")
class KafkaUpgradeLiveTest {
    private static final String FEATURE = "transaction.version";

    @Test
    @DisplayName("refuses transactions with the reason, and announces them with a higher epoch after the last node")
    void transactions(@TempDir Path directory) {
        List<String> released = List.of(
                "env",
                "QUORATE_JAVA_OPTS=-XX:TieredStopAtLevel=1",
                ReleasedBuild.THIRD.directory().resolve("bin/quorate").toString());
        try (LiveCluster cluster = LiveCluster.start(directory, 3, Map.of(), released)) {
            String address = "127.0.0.1:" + LiveCluster.freePorts(1).get(0);
            upgrade(cluster.node(1), "QUORATE_KAFKA_LISTEN=" + address);
            Map<String, Object> settings = Map.of("bootstrap.servers", address, "transactional.id", "pay");

            try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
                KafkaException failure = assertThrows(KafkaException.class, producer::initTransactions);
                assertTrue(failure.getMessage().contains("no transactions below feature level 3"), failure.toString());
            }
            try (RawClient client = new RawClient(address)) {
                FindCoordinatorRequestData find =
                        new FindCoordinatorRequestData().setKey("pay").setKeyType((byte) 1);
                assertEquals(
                        Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED.code(),
                        client.call(find, 2, FindCoordinatorResponseData.class).errorCode());
                ApiVersionsResponseData before = versionsOf(client);
                assertNull(before.finalizedFeatures().find(FEATURE));

                upgrade(cluster.node(2));
                upgrade(cluster.node(3));

                Await.until(
                        "the node announces transactions",
                        Await.HANG,
                        () -> versionsOf(client).finalizedFeatures().find(FEATURE) != null);
                assertTrue(versionsOf(client).finalizedFeaturesEpoch() > before.finalizedFeaturesEpoch());
            }
        }
    }

    private static void upgrade(LiveCluster.Node node, String... variables) {
        node.process().terminate();
        assertEquals(0, node.process().awaitExit(Await.HANG), node.log());
        node.start(Stream.of(List.of("env"), List.of(variables), QuorateProcess.usualLauncher())
                .flatMap(List::stream)
                .toList());
    }

    private static ApiVersionsResponseData versionsOf(RawClient client) {
        return client.call(new ApiVersionsRequestData(), 4, ApiVersionsResponseData.class);
    }
}

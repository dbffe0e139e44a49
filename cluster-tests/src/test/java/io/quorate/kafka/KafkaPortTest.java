/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.testkit.TestCluster;
import java.nio.ByteBuffer;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("kafka")
@DisplayName("The Kafka port")
class KafkaPortTest {
    private static TestCluster cluster;

    @BeforeAll
    static void start() {
        cluster = TestCluster.start(1);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    @DisplayName("answers requests that were sent together, in their order")
    void order() {
        try (RawClient client = new RawClient(cluster.kafkaAddress())) {
            int[] versions = client.versionsOf(ApiMessageType.API_VERSIONS);
            for (int version : versions) {
                client.send(new ApiVersionsRequestData(), version);
            }

            for (int version : versions) {
                assertEquals(0, client.receive(ApiVersionsResponseData.class).errorCode(), "version " + version);
            }
        }
    }

    @Test
    @DisplayName("tells a client with a newer ApiVersions, in version 0, which versions it has")
    void newerClient() {
        try (RawClient client = new RawClient(cluster.kafkaAddress())) {
            byte[] frame = client.frameOf(new ApiVersionsRequestData(), 5);
            ByteBuffer.wrap(frame).putShort(6, (short) 99);

            client.write(frame);

            ByteBuffer answer = ByteBuffer.wrap(client.readFrame()).position(Integer.BYTES);
            ApiVersionsResponseData response = new ApiVersionsResponseData(new ByteBufferAccessor(answer), (short) 0);
            assertEquals(Errors.UNSUPPORTED_VERSION.code(), response.errorCode());
            assertEquals(
                    5,
                    response.apiKeys()
                            .find(ApiMessageType.API_VERSIONS.apiKey())
                            .maxVersion());
        }
    }
}

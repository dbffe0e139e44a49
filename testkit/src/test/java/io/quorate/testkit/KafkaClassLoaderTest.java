/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.node.config.HostPort;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.util.HexFormat;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("sockets")
@DisplayName("The test kit")
class KafkaClassLoaderTest {
    /** Length 10, ApiVersions in version 0, correlation id 7, no client id. */
    private static final byte[] API_VERSIONS = HexFormat.of().parseHex("0000000a" + "00120000" + "00000007" + "ffff");

    @Test
    @DisplayName("serves Kafka's protocol, and leaves the version of kafka-clients to the application")
    void withoutKafkaClients() throws IOException {
        assertThrows(ClassNotFoundException.class, () -> Class.forName("org.apache.kafka.common.Uuid"));

        try (TestCluster cluster = TestCluster.start(1)) {
            HostPort address = HostPort.parse(cluster.kafkaAddress());
            try (Socket socket = new Socket(address.host(), address.port())) {
                socket.getOutputStream().write(API_VERSIONS);

                DataInputStream response = new DataInputStream(socket.getInputStream());
                response.readInt();
                assertEquals(7, response.readInt(), "correlation id");
                assertEquals(0, response.readShort(), "error");
            }
        }
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.client.QuorateClient;
import io.quorate.node.config.NodeConfig;
import io.quorate.node.config.NodeConfigLoader;
import io.quorate.node.server.QuorateServer;
import io.quorate.node.server.ServerOptions;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("sockets")
@DisplayName("A node whose bucket accepts connections and never answers")
class SilentBucketTest {
    @Test
    @DisplayName("starts, serves and stops while its request waits")
    void startsServesAndStops(@TempDir Path directory) throws Exception {
        Path keys = Files.writeString(directory.resolve("keys"), "aws_access_key_id=a\naws_secret_access_key=b\n");
        try (ServerSocket store = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            store.setSoTimeout((int) Await.HANG.toMillis());
            NodeConfig config = NodeConfigLoader.load(
                    Optional.empty(),
                    Map.of(),
                    List.of(
                            "cluster.id=silent",
                            "node.id=1",
                            "node.join=false",
                            "cluster.nodes=1@" + LoneNode.freeAddress(),
                            "client.listen=" + LoneNode.freeAddress(),
                            "data.dir=" + directory.resolve("data"),
                            "log.zero_ahead_bytes=0",
                            "archive.url=s3://logs",
                            "archive.endpoint=http://127.0.0.1:" + store.getLocalPort(),
                            "archive.credentials=file",
                            "archive.credentials_file=" + keys));
            try (QuorateServer server = QuorateServer.start(ServerOptions.of(config, failure -> {}));
                    Socket request = store.accept()) {
                try (QuorateClient client = QuorateClient.connect(server.clientAddress())) {
                    client.admin().createTopic("orders", 1, 0);
                }

                server.stop(Duration.ZERO);

                // The node hangs up at the request's deadline, so a stop that had waited for it would end this read.
                request.setSoTimeout(50);
                assertThrows(SocketTimeoutException.class, request.getInputStream()::readAllBytes);
            }
        }
    }
}

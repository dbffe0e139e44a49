/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.http;

import static io.quorate.node.protocol.http.ScriptedNode.assertResponse;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.quorate.v1.QueueRecord;
import io.quorate.v1.ReceiveResponse;
import io.quorate.v1.SettleRequest;
import io.quorate.v1.SettleResponse;
import java.io.IOException;
import java.net.Socket;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("sockets")
@DisplayName("A worker's wait over HTTP")
@Timeout(60)
class QueuePollTest {
    private ScriptedNode node;

    @BeforeEach
    void start() throws IOException {
        node = new ScriptedNode();
    }

    @AfterEach
    void stop() throws IOException {
        node.close();
    }

    private Socket receive() throws IOException {
        return node.sendRaw(
                "POST /v1/queues/mail/receive HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                        + "Connection: close\r\nContent-Length: 2\r\n\r\n{}");
    }

    private static ReceiveResponse record(int bytes) {
        return ReceiveResponse.newBuilder()
                .addRecords(
                        QueueRecord.newBuilder().setReceipt("r").setValue(ByteString.copyFromUtf8("x".repeat(bytes))))
                .build();
    }

    @Test
    @DisplayName("counts as a read, and ends when the worker has closed its connection")
    void closed() throws Exception {
        Socket first = receive();
        ScriptedNode.Call<?, ?> call = node.nextCall();
        for (int open = 1; open < 6; open++) {
            receive();
            node.nextCall();
        }
        assertResponse(receive(), 429, "http.max_connections");

        first.close();

        call.cancelled.get();
        Socket next = receive();
        node.nextCall().respond(record(1));
        assertResponse(next, 200, "\"receipt\":\"r\"");
    }

    @Test
    @DisplayName("hands back the records for which it has no memory")
    void handsBack() throws Exception {
        node.append("x".repeat(99_000));
        node.nextCall();
        Socket client = receive();

        node.nextCall().respond(record(50_000));

        SettleRequest settle = (SettleRequest) node.nextCall().respond(SettleResponse.getDefaultInstance()).request;
        assertEquals(List.of("r"), settle.getSettle().getHandBackList());
        assertResponse(client, 429, "OVERLOADED");
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.quorate.node.door.Door;
import io.quorate.node.protocol.rpc.GrpcServers;
import io.quorate.node.protocol.rpc.guard.RequestGuard;
import io.quorate.node.seam.Clock;
import io.quorate.node.seam.EventLoop;
import io.quorate.node.server.NettyEventLoop;
import io.quorate.node.testing.Await;
import io.quorate.node.testing.FakeSecurity;
import io.quorate.node.testing.RawConnection;
import io.quorate.node.testing.TimedLoop;
import io.quorate.v1.AppendSessionBatch;
import io.quorate.v1.AppendSessionOpen;
import io.quorate.v1.AppendSessionRequest;
import io.quorate.v1.LogServiceGrpc;
import java.io.ByteArrayOutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The node commits nothing, and its clock stands still. So the congestion window stays full after eight batches. */
@Tag("sockets")
@DisplayName("A stream of gRPC that waits for the congestion window")
@Timeout(120)
class WaitingStreamTest {
    private static final int BATCH_BYTES = 64 << 10;
    private static final int BATCHES = 60;

    /** The port's limit of unfinished requests, in batches. */
    private static final int ROOM = 64;

    private final List<Throwable> fatal = new CopyOnWriteArrayList<>();
    private final NettyEventLoop loop = new NettyEventLoop("test-loop", fatal::add);
    private final FakeNodeApi node = new FakeNodeApi();

    @Test
    @DisplayName("is read until it keeps less than half of the memory for unfinished requests, and no further")
    void readsOn() throws Exception {
        EventLoop stopped = new StoppedClock(loop, new TimedLoop().clock());
        Door door = new FakeSecurity(stopped).door(() -> node);
        NettyServerBuilder port = GrpcServers.forClients(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                InsecureServerCredentials.create(),
                loop,
                BATCH_BYTES,
                door.unread());
        new RequestGuard(port, loop, stopped.clock(), (long) ROOM * BATCH_BYTES)
                .addService(FakeSecurity.guard(door)
                        .forClients(new LogGrpcService(door, stopped, BATCH_BYTES).bindService()));
        Server server = port.build().start();
        try (RawConnection client = new RawConnection(loop, server.getPort())) {
            String service = "/" + LogServiceGrpc.SERVICE_NAME;
            var _ = client.call(service + "/AppendSession", Map.of(), session(), false);

            Await.until("less than half waits", () -> BATCHES - node.appends.size() < ROOM / 2);

            client.call(service + "/GetTail", Map.of(), new byte[0], true).get();
            assertTrue(BATCHES - node.appends.size() > ROOM / 4, node.appends.size() + " were read");
        } finally {
            server.shutdownNow().awaitTermination();
            loop.close(Duration.ofSeconds(5));
        }
        assertEquals(List.of(), fatal);
    }

    private static byte[] session() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        write(
                bytes,
                AppendSessionRequest.newBuilder()
                        .setOpen(AppendSessionOpen.newBuilder().setTopic("t")));
        ByteString batch = ByteString.copyFrom(new byte[BATCH_BYTES]);
        for (int id = 1; id <= BATCHES; id++) {
            write(
                    bytes,
                    AppendSessionRequest.newBuilder()
                            .setBatch(AppendSessionBatch.newBuilder()
                                    .setRequestId(id)
                                    .setBatch(batch)));
        }
        return bytes.toByteArray();
    }

    private static void write(ByteArrayOutputStream stream, AppendSessionRequest.Builder request) {
        byte[] message = request.build().toByteArray();
        stream.writeBytes(RawConnection.message(false, message.length, message));
    }

    private record StoppedClock(EventLoop loop, Clock clock) implements EventLoop {
        @Override
        public Timer schedule(long delayNanos, Runnable task) {
            return loop.schedule(delayNanos, task);
        }

        @Override
        public void execute(Runnable task) {
            loop.execute(task);
        }

        @Override
        public boolean inEventLoop() {
            return loop.inEventLoop();
        }
    }
}

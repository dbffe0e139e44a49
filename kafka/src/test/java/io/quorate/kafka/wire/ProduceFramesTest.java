/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.quorate.kafka.ManualLoop;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.RequestUtils;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("An I/O loop that cuts Produce requests out of a connection")
class ProduceFramesTest implements FrameReader.Rules {
    private static final int PRODUCE = 0;
    private static final int FETCH = 1;

    private final ManualLoop loop = new ManualLoop();
    private final Apis apis = new Apis();
    private final AtomicLong portBytes = new AtomicLong();
    private final RequestMemory memory = new RequestMemory(64 << 20, loop);
    private final ProduceFrames produces = new ProduceFrames(portBytes, apis, loop.clock());
    private final Inbox inbox = new Inbox(this, memory.open(() -> {}, why -> {}), produces::release);
    private int cut;

    @Test
    @DisplayName(
            "leaves all frames whole and in order, however the bytes arrive and whenever the connection takes them")
    void order() {
        produces.onLogin();
        for (int seed = 0; seed < 100; seed++) {
            Random random = new Random(seed);
            List<byte[]> sent = new ArrayList<>();
            ByteBuf stream = Unpooled.buffer();
            for (int i = 0; i < 20; i++) {
                byte[] frame = new byte[10 + random.nextInt(300)];
                // Mostly zeros, so that many places within a frame look like the start of a Produce request.
                for (int at = 2; at < frame.length; at += 1 + random.nextInt(8)) {
                    frame[at] = (byte) random.nextInt(40);
                }
                frame[1] = (byte) random.nextInt(2);
                sent.add(frame);
                stream.writeInt(frame.length).writeBytes(frame);
            }

            List<byte[]> received = new ArrayList<>();
            while (stream.isReadable()) {
                int bytes = 1 + random.nextInt(random.nextBoolean() ? 5 : 700);
                read(stream.readRetainedSlice(Math.min(bytes, stream.readableBytes())));
                if (random.nextBoolean() || !stream.isReadable()) {
                    for (Frame frame = inbox.next(); frame != null; frame = inbox.next()) {
                        received.add(frame.bytes());
                    }
                }
            }

            assertArrayEquals(sent.toArray(), received.toArray(), "seed " + seed);
            assertEquals(1, stream.refCnt());
            assertEquals(0, portBytes.get());
        }
        assertTrue(cut > 500, cut + " frames were cut out");
    }

    @Test
    @DisplayName("takes none before the login, none of another API, and none that is too large")
    void others() {
        read(frame(PRODUCE, 100));
        produces.onLogin();
        read(frame(FETCH, 100));
        read(frame(PRODUCE, ProduceFrames.MAX_FRAME_BYTES + 1));
        assertEquals(0, cut);

        read(frame(PRODUCE, ProduceFrames.MAX_FRAME_BYTES));
        assertEquals(1, cut);
    }

    @Test
    @DisplayName("passes a request on as bytes while other connections hold all room")
    void noRoom() {
        produces.onLogin();
        portBytes.set(ProduceFrames.MAX_PORT_BYTES - 99);

        read(frame(PRODUCE, 100));

        assertEquals(0, cut);
        assertEquals(100, inbox.next().bytes().length);
        assertEquals(ProduceFrames.MAX_PORT_BYTES - 99, portBytes.get());
    }

    @Test
    @DisplayName("keeps a request's room while the connection gets no memory for it")
    void noMemory() {
        produces.onLogin();
        RequestMemory.Account other = memory.open(() -> {}, why -> {});
        assertTrue(other.tryTake(65 << 20));
        read(frame(PRODUCE, 10_000));

        assertNull(inbox.next());
        assertEquals(10_000, portBytes.get());

        other.close();
        assertEquals(10_000, inbox.next().bytes().length);
        assertEquals(0, portBytes.get());
        assertEquals(10_000, memory.usedBytes());
    }

    @Test
    @DisplayName("shows an unfinished request, and gives back all room when the connection ends")
    void close() {
        produces.onLogin();
        read(frame(PRODUCE, 100));
        assertTrue(produces.lastPartNanos().isEmpty());
        read(frame(PRODUCE, 200).writerIndex(50));
        assertTrue(produces.lastPartNanos().isPresent());
        assertEquals(300, portBytes.get());

        produces.close();
        inbox.close();

        assertEquals(0, portBytes.get());
    }

    @Test
    @DisplayName("parses a request with many batches, but not one that is mostly fields")
    void costly() {
        apis.add(ProduceRequestData.class, 3, 13, request -> {});
        produces.onLogin();

        read(produce(1, 70));
        read(produce(1_000, 200));
        read(produce(1_000, 0));
        read(produce(3_000, 200));

        assertEquals(
                List.of(true, true, false, false),
                Stream.generate(() -> inbox.next().parsed() != null).limit(4).toList());
        assertEquals(0, portBytes.get());
    }

    @Test
    @DisplayName("parses no further request once the objects of others have used up the room")
    void noRoomForObjects() {
        apis.add(ProduceRequestData.class, 3, 13, request -> {});
        produces.onLogin();
        ByteBuf request = produce(1, 200);

        read(request.readRetainedSlice(100));
        portBytes.addAndGet(ProduceFrames.MAX_PORT_BYTES);
        read(request);

        assertNull(inbox.next().parsed());
    }

    private static ByteBuf produce(int partitions, int batchBytes) {
        short version = 12;
        TopicProduceData topic = new TopicProduceData().setName("orders");
        for (int i = 0; i < partitions; i++) {
            topic.partitionData()
                    .add(new PartitionProduceData()
                            .setIndex(i)
                            .setRecords(MemoryRecords.readableRecords(ByteBuffer.allocate(batchBytes))));
        }
        ProduceRequestData body = new ProduceRequestData();
        body.topicData().add(topic);
        RequestHeaderData header =
                new RequestHeaderData().setRequestApiVersion(version).setClientId("an-application");
        ByteBuffer bytes = RequestUtils.serialize(header, (short) 2, body, version);
        return Unpooled.buffer().writeInt(bytes.remaining()).writeBytes(bytes);
    }

    private static ByteBuf frame(int key, int length) {
        return Unpooled.buffer().writeInt(length).writeShort(key).writeZero(length - Short.BYTES);
    }

    private void read(ByteBuf input) {
        produces.read(input, bytes -> inbox.receive(bytes, () -> {}), frame -> {
            cut++;
            inbox.receive(frame);
        });
        input.release();
    }

    @Override
    public void checkLength(int length) {}

    @Override
    public void checkApi(short key, short version) {}

    @Override
    public boolean take(int bytes, int length) {
        return true;
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The frame reader")
class FrameReaderTest {
    private static final int SEEDS = Integer.getInteger("fuzz.seeds", 500);
    private static final int MAX_LENGTH = 1 << 24;

    /** Denies memory now and then, as a busy node does. */
    private static final class Rules implements FrameReader.Rules {
        private final Random random;
        private long takenBytes;

        private Rules(Random random) {
            this.random = random;
        }

        @Override
        public void checkLength(int length) {
            if (length < 1 || length > MAX_LENGTH) {
                throw new BadFrameException("length " + length);
            }
        }

        @Override
        public void checkApi(short key, short version) {}

        @Override
        public boolean take(int bytes, int length) {
            boolean granted = random.nextInt(4) > 0;
            takenBytes += granted ? bytes : 0;
            return granted;
        }
    }

    @Test
    @DisplayName("returns the frames that were sent, and has taken their size, wherever the network cuts them")
    void anyCuts() {
        for (int seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed);
            List<byte[]> sent = new ArrayList<>();
            ByteBuf stream = Unpooled.buffer();
            for (int i = 0; i < 8; i++) {
                byte[] frame = new byte[1 + random.nextInt(1 << random.nextInt(13))];
                random.nextBytes(frame);
                sent.add(frame);
                stream.writeInt(frame.length).writeBytes(frame);
            }
            Rules rules = new Rules(random);

            List<byte[]> read = readAll(stream, rules, random);

            assertArrayEquals(sent.toArray(), read.toArray(), "seed " + seed);
            assertEquals(sent.stream().mapToLong(frame -> frame.length).sum(), rules.takenBytes, "seed " + seed);
        }
    }

    @Test
    @DisplayName("takes at most eight times the memory of the bytes that came, whatever they are")
    void anyBytes() {
        for (int seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed);
            byte[] noise = new byte[random.nextInt(2000)];
            random.nextBytes(noise);
            ByteBuf stream = Unpooled.buffer()
                    .writeInt(random.nextInt() >> random.nextInt(32))
                    .writeBytes(noise);
            int bytes = stream.readableBytes();
            Rules rules = new Rules(random);

            try {
                readAll(stream, rules, random);
            } catch (BadFrameException refused) {
                assertTrue(refused.getMessage().startsWith("length"), "seed " + seed);
            }

            assertTrue(rules.takenBytes <= (long) FrameReader.GROWTH * bytes, "seed " + seed);
        }
    }

    @Test
    @DisplayName("knows that it is within a frame after the first byte of a length")
    void firstByte() {
        FrameReader reader = new FrameReader(new Rules(new Random(1)));

        assertNull(reader.read(Unpooled.wrappedBuffer(new byte[1])));

        assertTrue(reader.isInFrame());
    }

    private static List<byte[]> readAll(ByteBuf stream, Rules rules, Random random) {
        FrameReader reader = new FrameReader(rules);
        List<byte[]> frames = new ArrayList<>();
        ByteBuf part = Unpooled.EMPTY_BUFFER;
        // A reader that has got no memory is asked again, also without new bytes.
        for (int idle = 0; idle < 50; idle = stream.isReadable() || part.isReadable() ? 0 : idle + 1) {
            if (!part.isReadable() && random.nextBoolean()) {
                part = stream.readSlice(Math.min(stream.readableBytes(), 1 + random.nextInt(1 << random.nextInt(12))));
            }
            byte[] frame = reader.read(part);
            if (frame != null) {
                frames.add(frame);
            }
        }
        return frames;
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.quorate.kafka.ManualLoop;
import io.quorate.node.seam.Clock;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The request reader")
class RequestReaderTest {
    private static final int SEEDS = Integer.getInteger("fuzz.seeds", 20_000);
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    private static final Clock CLOCK = new Clock() {
        @Override
        public long nanoTime() {
            return System.nanoTime();
        }

        @Override
        public long currentTimeMillis() {
            return System.currentTimeMillis();
        }
    };

    /** Lengths and counts are mostly small, or as large as their type allows. */
    private static final byte[] TELLING_BYTES = {0, 0, 0, 0, 1, 1, 2, 3, 0x7f, -1, -1};

    @Test
    @DisplayName("reads random bytes as any request or refuses them, and takes little memory either way")
    void anyBytes() {
        List<ApiMessageType> apis = Arrays.stream(ApiMessageType.values())
                .filter(api -> api.lowestSupportedVersion() <= api.highestSupportedVersion(true))
                .toList();
        int refused = 0;
        for (int seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed * 0x9E3779B97F4A7C15L);
            ApiMessageType api = apis.get(random.nextInt(apis.size()));
            short version = (short) random.nextInt(api.lowestSupportedVersion(), api.highestSupportedVersion(true) + 1);
            byte[] frame = new byte[random.nextInt(200)];
            for (int i = 0; i < frame.length; i++) {
                frame[i] = TELLING_BYTES[random.nextInt(TELLING_BYTES.length)];
            }
            ApiMessage request = api.newRequest();
            long before = THREADS.getCurrentThreadAllocatedBytes();

            try {
                new RequestReader(frame, CLOCK).read(request, version);
            } catch (BadFrameException bad) {
                refused++;
            }

            long taken = THREADS.getCurrentThreadAllocatedBytes() - before;
            assertTrue(taken < 1 << 20, "seed " + seed + " took " + taken + " bytes for " + api);
        }
        assertTrue(
                refused > SEEDS / 20 && refused < SEEDS - SEEDS / 20, refused + " refused: both outcomes must occur");
    }

    @Test
    @DisplayName("refuses an array of 100,000 topics with one name, for which the codec would take minutes")
    void sameKey() {
        int topics = 100_000;
        byte[] frame = ByteBuffer.allocate(12 + topics * (Short.BYTES + Integer.BYTES))
                .putInt(8, topics)
                .array();

        BadFrameException refusal = assertThrows(BadFrameException.class, () -> new RequestReader(frame, CLOCK)
                .read(new ProduceRequestData(), (short) 3));

        assertTrue(refusal.getMessage().contains("250 ms"), refusal.getMessage());
    }

    /** Writes and reads a request for 2,000 topics. */
    private static MetadataRequestData readTopics(IntFunction<MetadataRequestTopic> topic) {
        short version = 12;
        MetadataRequestData request = new MetadataRequestData()
                .setTopics(IntStream.range(0, 2_000).mapToObj(topic).toList());
        ObjectSerializationCache cache = new ObjectSerializationCache();
        ByteBuffer frame = ByteBuffer.allocate(request.size(cache, version));
        request.write(new ByteBufferAccessor(frame), cache, version);
        return new RequestReader(frame.array(), new ManualLoop()).read(new MetadataRequestData(), version);
    }

    private static MetadataRequestTopic withSameHash(int number) {
        String bits = Integer.toBinaryString(1 << 11 | number);
        return new MetadataRequestTopic().setName(bits.replace("0", "Aa").replace("1", "BB"));
    }

    @Test
    @DisplayName("refuses many names or ids with one hash code, but not a few that come again and again")
    void sameHash() {
        int limit = RequestReader.MAX_NAMES_PER_HASH;
        assertEquals(
                2_000,
                readTopics(number -> withSameHash(number % limit)).topics().size());

        for (IntFunction<MetadataRequestTopic> topic : List.<IntFunction<MetadataRequestTopic>>of(
                number -> withSameHash(number % (limit + 1)),
                number -> new MetadataRequestTopic().setTopicId(new Uuid(number, number)))) {
            BadFrameException refusal = assertThrows(BadFrameException.class, () -> readTopics(topic));
            assertTrue(refusal.getMessage().contains("same hash code"), refusal.getMessage());
        }
    }

    @Test
    @DisplayName("refuses a frame with a million empty elements, and names the limit")
    void manyElements() {
        int topics = 1_000_000;
        byte[] frame = ByteBuffer.allocate(Integer.BYTES + topics * Short.BYTES)
                .putInt(topics)
                .array();

        BadFrameException refusal = assertThrows(BadFrameException.class, () -> new RequestReader(frame, CLOCK)
                .read(new MetadataRequestData(), (short) 1));

        assertTrue(refusal.getMessage().contains(String.valueOf(RequestReader.MAX_FIELDS)), refusal.getMessage());
    }
}

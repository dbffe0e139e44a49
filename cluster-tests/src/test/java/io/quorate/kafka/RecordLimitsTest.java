/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.kafka.EveryProtocol.Content;
import io.quorate.kafka.EveryProtocol.Header;
import io.quorate.kafka.EveryProtocol.Read;
import io.quorate.kafka.EveryProtocol.Refused;
import io.quorate.kafka.EveryProtocol.Write;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestClusterConfig;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Each limit of a writer, on both of its sides, through each protocol in and each protocol out. */
@Tag("crowds")
@DisplayName("A record at a limit")
class RecordLimitsTest {
    private static final int MIB = 1 << 20;
    private static final byte[] EMPTY = {};
    private static final Content BEFORE = new Content(null, bytes("before"), List.of(), 1);
    private static final Content AFTER = new Content(null, bytes("after"), List.of(), 3_000);

    private static final Set<Write> NO_WRITER = Set.of();
    private static final Set<Write> OWN_WRITERS = EnumSet.of(Write.JAVA, Write.PLAIN, Write.HTTP);
    private static final Set<Read> NO_READER = Set.of();
    private static final Set<Read> DECODING_READERS = EnumSet.complementOf(EnumSet.of(Read.KAFKA));

    /**
     * @param refusing the writers that refuse the record
     * @param unable the readers that say that they cannot read it
     * @param words a part of each such refusal
     */
    private record Row(String name, Content record, Set<Write> refusing, Set<Read> unable, String words) {
        Row(String name, Content record) {
            this(name, record, NO_WRITER, NO_READER, "");
        }

        @Override
        public String toString() {
            return name;
        }
    }

    private static final List<Row> TABLE = List.of(
            new Row("1,000 headers", withHeaders(1_000)),
            new Row("1,001 headers", withHeaders(1_001), OWN_WRITERS, Set.of(Read.VERSION_1), "headers"),
            new Row("100,000 headers", withHeaders(100_000), OWN_WRITERS, Set.of(Read.VERSION_1), "headers"),
            new Row("100,001 headers", withHeaders(100_001), OWN_WRITERS, DECODING_READERS, "headers"),
            new Row(
                    "no value beside 1,000 headers",
                    new Content(null, null, withHeaders(1_000).headers(), 2_000)),
            new Row("a header without a value", withHeader("trace", null)),
            new Row("a header with an empty name and value", withHeader("", EMPTY)),
            new Row("a header's name of 1 MiB", withHeader("ü".repeat(MIB / 2), EMPTY)),
            new Row("a header's value of 1 MiB", withHeader("h", noise(MIB))),
            new Row("an empty key and value", new Content(EMPTY, EMPTY, List.of(), 2_000)),
            new Row("a key of 2 MiB", new Content(noise(2 * MIB), EMPTY, List.of(), 2_000)),
            new Row("a value just below the limit of a batch", withValue(noise(4 * MIB - (72 << 10)))),
            new Row(
                    "a value above it",
                    withValue(noise(4 * MIB - (56 << 10))),
                    EnumSet.allOf(Write.class),
                    NO_READER,
                    ""),
            new Row("a value that expands to 15 MiB", withValue(new byte[15 * MIB]), OWN_WRITERS, NO_READER, ""),
            new Row("a value that expands to 17 MiB", withValue(new byte[17 * MIB]), OWN_WRITERS, DECODING_READERS, ""),
            new Row("a time that no double can hold", new Content(null, EMPTY, List.of(), (1L << 53) + 1)),
            new Row("the latest time", new Content(null, EMPTY, List.of(), Long.MAX_VALUE)));

    private static TestCluster cluster;
    private static int topics;

    @BeforeAll
    static void start() {
        cluster = TestCluster.start(TestClusterConfig.ofNodes(1).withHttp());
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private static byte[] noise(int size) {
        byte[] bytes = new byte[size];
        new Random(size).nextBytes(bytes);
        return bytes;
    }

    private static Content withValue(byte[] value) {
        return new Content(null, value, List.of(), 2_000);
    }

    private static Content withHeader(String name, byte[] value) {
        return new Content(null, EMPTY, List.of(new Header(name, value)), 2_000);
    }

    private static Content withHeaders(int count) {
        return new Content(null, EMPTY, Collections.nCopies(count, new Header("retry", bytes("x"))), 2_000);
    }

    static Stream<Arguments> cells() {
        return TABLE.stream().flatMap(row -> Stream.of(Write.values()).map(writer -> Arguments.of(row, writer)));
    }

    @ParameterizedTest(name = "{0}, by {1}")
    @MethodSource("cells")
    @DisplayName("is refused whole, or each reader gets it or says that it cannot, and no search by time passes it")
    void stored(Row row, Write writer) throws Exception {
        String topic = "limits-" + ++topics;
        cluster.createTopic(topic, 1);
        List<Content> records = List.of(BEFORE, row.record(), AFTER);
        try (EveryProtocol protocols = new EveryProtocol(cluster, topic)) {
            if (row.refusing().contains(writer)) {
                assertRefused(row, () -> protocols.write(writer, records));
                assertEquals(0, protocols.end());
                return;
            }
            protocols.write(writer, records);

            assertAll(Stream.concat(
                    Stream.of(Read.values()).map(reader -> () -> assertRead(row, protocols, reader, records)),
                    Stream.of(() -> assertFound(row, protocols.firstOffsetSince(2_000)))));
        } finally {
            cluster.client().admin().deleteTopic(topic);
        }
    }

    private static void assertRead(Row row, EveryProtocol protocols, Read reader, List<Content> records)
            throws Exception {
        if (!row.unable().contains(reader)) {
            assertEquals(
                    records.stream()
                            .map(record -> reader == Read.VERSION_1 ? record.inVersion1() : record)
                            .map(Content::toString)
                            .toList(),
                    protocols.read(reader).stream().map(Content::toString).toList(),
                    reader.name());
        } else {
            Refused refusal = assertRefused(row, () -> protocols.read(reader));
            assertEquals("CORRUPT_BATCH", refusal.reason, reader.name());
        }
    }

    /** If the node cannot look into a batch, the search ends at the first record that it has not seen. */
    private static void assertFound(Row row, long offset) {
        assertTrue(offset == 1 || (offset == 0 && row.unable().contains(Read.SEARCH)), "found offset " + offset);
    }

    private static Refused assertRefused(Row row, Executable request) {
        Refused refusal = assertThrows(Refused.class, request);
        assertTrue(refusal.text == null || refusal.text.contains(row.words()), refusal.text);
        return refusal;
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.codec;

import static io.quorate.client.codec.RecordCodec.TEXT;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Timestamp;
import io.quorate.client.LogRecord;
import io.quorate.client.ReceivedRecord;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.TopicPartition;
import io.quorate.client.consumer.UndecodableRecordException;
import java.util.HexFormat;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("A codec of records")
class RecordCodecTest {
    private static final TopicPartition PARTITION = new TopicPartition("orders", 2);

    /** The record as a consumer gets it, at offset 7. */
    private static ConsumedRecord stored(LogRecord record) {
        byte[] value = record.value();
        ReceivedRecord received = new ReceivedRecord(
                2, 7, 1, 0, record.key(), value == null ? new byte[0] : value, record.headers(), value != null);
        return new ConsumedRecord(PARTITION, 1, 0, 0, received);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "grüß 🙂", "\0", "\uFEFFmark", "a real \uFFFD"})
    @DisplayName("keeps text as it is:")
    void text(String text) {
        ConsumedRecord record = stored(TEXT.encode(text, text));

        assertEquals(Optional.of(text), TEXT.decode(record).key());
        assertEquals(text, TEXT.decode(record).value());
        assertEquals(Optional.of(text), TEXT.key(record.received()));
        assertEquals(text, TEXT.value(record.received()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"61e9", "61c080", "61eda080", "61f09f99", "61f4908080"})
    @DisplayName("calls no handler for bytes that are not UTF-8, and names the place:")
    void malformed(String hex) {
        byte[] bytes = HexFormat.of().parseHex(hex);
        var handler = TEXT.<RuntimeException>handler(record -> fail("the handler has got " + record));

        var value = assertThrows(UndecodableRecordException.class, () -> handler.handle(stored(LogRecord.of(bytes))));
        var key = assertThrows(
                UndecodableRecordException.class, () -> handler.handle(stored(LogRecord.of(bytes, new byte[0]))));

        assertEquals("the value of record 7 of " + PARTITION + " cannot be decoded", value.getMessage());
        assertEquals("the key of record 7 of " + PARTITION + " cannot be decoded", key.getMessage());
        assertTrue(String.valueOf(value.getCause()).contains("position 1"), () -> "" + value.getCause());
    }

    @Test
    @DisplayName("keeps the headers, of which the last one with a name counts")
    void headers() {
        LogRecord record = TEXT.encode("value").withHeader("a", new byte[] {1}).withHeader("a", new byte[] {2});

        ConsumedRecord source = TEXT.decode(stored(record)).source();

        assertArrayEquals(new byte[] {2}, source.header("a").orElseThrow());
        assertEquals(Optional.empty(), source.header("A"));
    }

    @Test
    @DisplayName("refuses to encode half of a surrogate pair, and null")
    void unencodable() {
        assertThrows(IllegalArgumentException.class, () -> TEXT.encode("🙂".substring(0, 1)));
        assertThrows(IllegalArgumentException.class, () -> TEXT.encode("🙂".substring(1), "value"));
        assertThrows(NullPointerException.class, () -> TEXT.encode("key", null));
    }

    @Test
    @DisplayName("tells a tombstone from a protobuf message without bytes, and from bytes that are no message")
    void protobuf() {
        var times = new RecordCodec<>(Codec.text(), ProtobufCodec.of(Timestamp.parser()));
        Timestamp time = Timestamp.newBuilder().setSeconds(5).build();

        TypedRecord<String, Timestamp> tombstone = times.decode(stored(times.tombstone("key")));
        TypedRecord<String, Timestamp> empty = times.decode(stored(times.encode(Timestamp.getDefaultInstance())));

        assertArrayEquals(time.toByteArray(), times.encode(time).value());
        assertEquals(time, times.decode(stored(times.encode(time))).value());
        assertEquals(Timestamp.getDefaultInstance(), empty.value());
        assertEquals(Optional.empty(), empty.key());
        assertTrue(empty.hasValue());
        assertFalse(tombstone.hasValue());
        assertThrows(UndecodableRecordException.class, tombstone::value);
        assertThrows(
                UndecodableRecordException.class,
                () -> times.value(tombstone.source().received()));
        var refusal = assertThrows(UndecodableRecordException.class, () -> times.decode(stored(TEXT.encode("text"))));
        assertInstanceOf(InvalidProtocolBufferException.class, refusal.getCause());
    }

    @Test
    @DisplayName("of the user's own reports an unchecked exception and a result of null as an undecodable record")
    void own() {
        var ids = new RecordCodec<>(Codec.bytes(), Codec.text().map(UUID::toString, UUID::fromString));
        var nulls = new RecordCodec<>(Codec.bytes(), Codec.<UUID>of(id -> null, bytes -> null));
        UUID id = new UUID(1, 2);

        assertEquals(id, ids.decode(stored(ids.encode(id))).value());
        assertThrows(UndecodableRecordException.class, () -> ids.decode(stored(TEXT.encode("no id"))));
        assertThrows(UndecodableRecordException.class, () -> nulls.decode(stored(ids.encode(id))));
        assertThrows(IllegalArgumentException.class, () -> nulls.encode(id));
    }
}

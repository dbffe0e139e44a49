/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.codec;

import static java.util.Objects.requireNonNull;

import io.quorate.client.LogRecord;
import io.quorate.client.ReceivedRecord;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.Consumer.Handler;
import io.quorate.client.consumer.TopicPartition;
import io.quorate.client.consumer.UndecodableRecordException;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The types of a topic's keys and values. It makes records for any producer or writer, and decodes those of any consumer
 * or reader. Thread-safe.
 *
 * <pre>{@code
 * RecordCodec<String, Order> orders = new RecordCodec<>(Codec.text(), ProtobufCodec.of(Order.parser()));
 * producer.send(orders.encode("alice", order));
 * consumer.run(orders.handler(record -> ship(record.value())));
 * }</pre>
 *
 * <p>No codec ever sees null: a record without a key has an empty {@code Optional}, and one without a value is a
 * tombstone. The methods that encode throw {@link IllegalArgumentException} if a codec refuses, and those that decode
 * throw {@link UndecodableRecordException}.
 */
public record RecordCodec<K, V>(Codec<K> keys, Codec<V> values) {
    /** Keys and values in strict UTF-8. */
    public static final RecordCodec<String, String> TEXT = new RecordCodec<>(Codec.text(), Codec.text());

    public RecordCodec {
        requireNonNull(keys, "keys");
        requireNonNull(values, "values");
    }

    /** A record without a key. */
    public LogRecord encode(V value) {
        return LogRecord.of(encodeValue(value));
    }

    public LogRecord encode(K key, V value) {
        return LogRecord.of(encodeKey(key), encodeValue(value));
    }

    /** See {@link LogRecord#tombstone}. */
    public LogRecord tombstone(K key) {
        return LogRecord.tombstone(encodeKey(key));
    }

    /** Decodes each record before the handler gets it. The handler is not called for a record that cannot be decoded. */
    public <E extends Exception> Handler<ConsumedRecord, E> handler(Handler<TypedRecord<K, V>, E> handler) {
        requireNonNull(handler, "handler");
        return record -> handler.handle(decode(record));
    }

    public TypedRecord<K, V> decode(ConsumedRecord record) {
        ReceivedRecord received = record.received();
        TopicPartition partition = record.partition();
        return new TypedRecord<>(
                record,
                record.key().map(key -> decodeWith(keys, "key", key, received, partition)),
                record.hasValue() ? decodeWith(values, "value", record.value(), received, partition) : null);
    }

    /** The key of a reader's record. */
    public Optional<K> key(ReceivedRecord record) {
        return record.key().map(key -> decodeWith(keys, "key", key, record, null));
    }

    /** The value of a reader's record. It throws for a tombstone, as {@link TypedRecord#value} does. */
    public V value(ReceivedRecord record) {
        if (!record.hasValue()) {
            throw tombstoneAt(record, null);
        }
        return decodeWith(values, "value", record.value(), record, null);
    }

    private byte[] encodeKey(K key) {
        return encodeWith(keys, "key", requireNonNull(key, "the key is null; use encode(value) for no key"));
    }

    private byte[] encodeValue(V value) {
        return encodeWith(values, "value", requireNonNull(value, "the value is null; use tombstone(key) for no value"));
    }

    private static <T> byte[] encodeWith(Codec<T> codec, String part, T object) {
        try {
            return requireNonNull(codec.encode(object), "the codec has returned null");
        } catch (IOException | RuntimeException e) {
            throw new IllegalArgumentException("the " + part + " cannot be encoded: " + e, e);
        }
    }

    private static <T> T decodeWith(
            Codec<T> codec, String part, byte[] bytes, ReceivedRecord record, @Nullable TopicPartition partition) {
        try {
            return requireNonNull(codec.decode(bytes), "the codec has returned null");
        } catch (IOException | RuntimeException e) {
            // The message of the cause stays out of this one, because it may quote the record.
            throw new UndecodableRecordException(
                    "the " + part + " of " + place(record, partition) + " cannot be decoded", e);
        }
    }

    static UndecodableRecordException tombstoneAt(ReceivedRecord record, @Nullable TopicPartition partition) {
        return new UndecodableRecordException(
                place(record, partition) + " is a tombstone, which has no value; ask hasValue() first", null);
    }

    /** @param partition null for the record of a reader, which does not name its topic */
    private static String place(ReceivedRecord record, @Nullable TopicPartition partition) {
        return "record " + record.offset() + " of "
                + (partition == null ? "partition " + record.partition() : partition);
    }
}

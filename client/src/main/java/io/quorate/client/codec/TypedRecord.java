/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.codec;

import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.UndecodableRecordException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A consumed record whose key and value are decoded. */
public final class TypedRecord<K, V> {
    private final ConsumedRecord source;
    private final Optional<K> key;
    private final @Nullable V value;

    TypedRecord(ConsumedRecord source, Optional<K> key, @Nullable V value) {
        this.source = source;
        this.key = key;
        this.value = value;
    }

    /** The record with its bytes, headers, partition and offset. */
    public ConsumedRecord source() {
        return source;
    }

    public Optional<K> key() {
        return key;
    }

    /** False for a tombstone. An empty value is a value, and has gone through the codec. */
    public boolean hasValue() {
        return value != null;
    }

    /**
     * Never null.
     *
     * @throws UndecodableRecordException for a tombstone; ask {@link #hasValue} first if the topic has any
     */
    public V value() {
        if (value == null) {
            throw RecordCodec.tombstoneAt(source.received(), source.partition());
        }
        return value;
    }

    /** Names the record's place, and nothing of its content. */
    @Override
    public String toString() {
        return "record " + source.offset() + " of " + source.partition();
    }
}

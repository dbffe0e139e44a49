/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.group;

import io.quorate.raft.log.Payload;
import java.io.ByteArrayOutputStream;
import java.util.Collection;
import java.util.function.Consumer;

/**
 * Writes the fields of commands, snapshots and questions, for a {@link FieldReader}.
 *
 * <pre>
 *   number, flag, constant   7 bits a byte, lowest first; the high bit says that another byte follows
 *   bytes, text (UTF-8)      the length as a number, then the bytes
 *   list                     the count as a number, then the elements
 * </pre>
 */
public final class FieldWriter {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();

    public FieldWriter number(long value) {
        long rest = value;
        while ((rest & ~0x7FL) != 0) {
            out.write((int) (rest & 0x7F) | 0x80);
            rest >>>= 7;
        }
        out.write((int) rest);
        return this;
    }

    public FieldWriter flag(boolean value) {
        return number(value ? 1 : 0);
    }

    @SuppressWarnings("EnumOrdinal") // The fixtures of the formats fail if a position changes.
    public FieldWriter constant(Enum<?> value) {
        return number(value.ordinal());
    }

    public FieldWriter text(String value) {
        return bytes(Payload.utf8(value));
    }

    public FieldWriter bytes(Payload value) {
        return number(value.size()).fields(value);
    }

    /** Appends fields that another writer has written. */
    public FieldWriter fields(Payload written) {
        out.write(written.array(), written.arrayOffset(), written.size());
        return this;
    }

    /** @param element writes one element to this writer */
    public <T> FieldWriter list(Collection<T> values, Consumer<T> element) {
        number(values.size());
        values.forEach(element);
        return this;
    }

    public Payload toPayload() {
        return Payload.wrap(out.toByteArray());
    }
}

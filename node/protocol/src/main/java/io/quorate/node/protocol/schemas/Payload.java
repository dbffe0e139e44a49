/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.schemas;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.UUID;

/**
 * A key or a value. Confluent's serializers name its schema before its bytes, or in a header:
 *
 * <pre>
 * 0x00, id (4 bytes) or 0x01, GUID (16 bytes; only in a header)
 * for Protobuf: the place of the message in its file
 * </pre>
 *
 * @param header the value of the record's last header with the {@linkplain #headerName name}
 */
public record Payload(String topic, boolean isKey, ByteString bytes, Optional<ByteString> header) {
    public static final int ID_BYTES = 5;
    private static final int GUID_BYTES = 17;

    /**
     * @param id a number, or a GUID
     * @param subject the one that Confluent's serializers use for the topic. A number has its meaning only in that subject's context
     */
    public record Named(String id, boolean isGuid, String subject, ByteString body) {}

    public static String headerName(boolean isKey) {
        return isKey ? "__key_schema_id" : "__value_schema_id";
    }

    /** The schema's id and all that follows it; empty if no schema is named. */
    public Optional<Named> named() {
        String subject = topic + (isKey ? "-key" : "-value");
        ByteString start = header.orElse(bytes);
        ByteString rest = header.isPresent() ? bytes : ByteString.EMPTY;
        ByteBuffer prefix = start.substring(0, Math.min(start.size(), GUID_BYTES))
                .asReadOnlyByteBuffer()
                .slice();
        if (header.isPresent() && start.size() >= GUID_BYTES && prefix.get(0) == 1) {
            String guid = new UUID(prefix.getLong(1), prefix.getLong(1 + Long.BYTES)).toString();
            return Optional.of(
                    new Named(guid, true, subject, start.substring(GUID_BYTES).concat(rest)));
        }
        // No registry gives out the id 0, and many keys are small numbers of eight bytes.
        if (start.size() >= ID_BYTES && prefix.get(0) == 0 && prefix.getInt(1) > 0) {
            String id = Integer.toString(prefix.getInt(1));
            return Optional.of(
                    new Named(id, false, subject, start.substring(ID_BYTES).concat(rest)));
        }
        return Optional.empty();
    }
}

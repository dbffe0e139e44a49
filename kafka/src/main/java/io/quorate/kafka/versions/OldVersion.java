/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.versions;

import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.Readable;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Type;
import org.jspecify.annotations.Nullable;

/**
 * A version that Kafka 3 serves, and that the codec of Kafka 4 lacks. It differs from the codec's oldest version in a few
 * fields, so its bytes are translated to and from that one. Versions with the old format of records, or with offsets in
 * ZooKeeper, are left out.
 */
public enum OldVersion {
    OFFSET_COMMIT_1(ApiMessageType.OFFSET_COMMIT, 1, "retention_time_ms"),
    CREATE_TOPICS_0(ApiMessageType.CREATE_TOPICS, 0, "validate_only", "throttle_time_ms", "error_message"),
    CREATE_TOPICS_1(ApiMessageType.CREATE_TOPICS, 1, "throttle_time_ms"),
    DELETE_TOPICS_0(ApiMessageType.DELETE_TOPICS, 0, "throttle_time_ms"),
    DESCRIBE_ACLS_0(ApiMessageType.DESCRIBE_ACLS, 0, "pattern_type_filter", "pattern_type"),
    CREATE_ACLS_0(ApiMessageType.CREATE_ACLS, 0, "resource_pattern_type"),
    DELETE_ACLS_0(ApiMessageType.DELETE_ACLS, 0, "pattern_type_filter", "pattern_type"),
    DESCRIBE_CONFIGS_0(ApiMessageType.DESCRIBE_CONFIGS, 0, "include_synonyms", "synonyms"),
    DESCRIBE_LOG_DIRS_0(ApiMessageType.DESCRIBE_LOG_DIRS, 0);

    private static final List<OldVersion> ALL = List.of(values());
    private static final byte LITERAL_PATTERN = 3;
    private static final byte DEFAULT_CONFIG = 5;

    private final ApiMessageType api;
    private final int version;

    /** The fields of request and response that came after this version. */
    @SuppressWarnings("ImmutableEnumChecker") // List.of makes it.
    private final List<String> lacks;

    OldVersion(ApiMessageType api, int version, String... lacks) {
        this.api = api;
        this.version = version;
        this.lacks = List.of(lacks);
    }

    /** Returns null for a version that the codec has, or that nobody translates. */
    public static @Nullable OldVersion of(ApiMessageType api, int version) {
        if (version < api.lowestSupportedVersion()) {
            for (OldVersion old : ALL) {
                if (old.api == api && old.version == version) {
                    return old;
                }
            }
        }
        return null;
    }

    /**
     * Returns the request in the codec's oldest version.
     *
     * @param request is asked for {@code remaining} after the length of each list, as the codec does
     */
    public ByteBuffer upgrade(ByteBufferAccessor request) {
        int bytes = request.buffer().remaining();
        // A request grows by a long, or by one byte for each ACL of at least nine.
        ByteBuffer upgraded = ByteBuffer.allocate(bytes + bytes / 9 + Long.BYTES);
        copy(api.requestSchemas()[api.lowestSupportedVersion()], request, upgraded, this::upgradeField);
        return upgraded.flip();
    }

    /** Returns the bytes of the response in this version. */
    public ByteBuffer downgrade(ApiMessage response) {
        short oldest = api.lowestSupportedVersion();
        ByteBufferAccessor newer = MessageUtil.toByteBufferAccessor(response, oldest);
        // A response only shrinks, so it is rewritten in place.
        ByteBuffer downgraded = newer.buffer().duplicate();
        copy(api.responseSchemas()[oldest], newer, downgraded, this::downgradeField);
        return downgraded.flip();
    }

    private void upgradeField(String name, Type type, Readable from, ByteBuffer to) {
        if (name.equals("committed_metadata")) {
            from.readLong(); // The client's time of the commit. Offsets expire with their group.
        }
        if (!lacks.contains(name)) {
            copy(type, from, to, this::upgradeField);
        } else if (Type.INT64.equals(type)) {
            to.putLong(-1);
        } else {
            to.put(Type.BOOLEAN.equals(type) ? 0 : LITERAL_PATTERN);
        }
    }

    private void downgradeField(String name, Type type, Readable from, ByteBuffer to) {
        int start = to.position();
        copy(type, from, to, this::downgradeField);
        if (lacks.contains(name)) {
            to.position(start);
        } else if (name.equals("config_source")) {
            to.put(start, (byte) (to.get(start) == DEFAULT_CONFIG ? 1 : 0)); // This byte was is_default.
        }
    }

    private interface FieldCopy {
        void copy(String name, Type type, Readable from, ByteBuffer to);
    }

    /** Copies one value. These versions have no compact types and no tagged fields. */
    private static void copy(Type type, Readable from, ByteBuffer to, FieldCopy fields) {
        if (type instanceof Schema struct) {
            for (BoundField field : struct.fields()) {
                fields.copy(field.def.name, field.def.type, from, to);
            }
        } else if (type.isArray()) {
            int length = from.readInt();
            if (length > from.remaining()) {
                throw new IllegalArgumentException("the length of a list exceeds the message");
            }
            to.putInt(length);
            for (int i = 0; i < length; i++) {
                copy(type.arrayElementType().orElseThrow(), from, to, fields);
            }
        } else if (Type.STRING.equals(type) || Type.NULLABLE_STRING.equals(type)) {
            short length = from.readShort();
            to.putShort(length).put(from.readByteBuffer(Math.max(0, length)));
        } else if (Type.INT64.equals(type)) {
            to.putLong(from.readLong());
        } else if (Type.INT32.equals(type)) {
            to.putInt(from.readInt());
        } else if (Type.INT16.equals(type)) {
            to.putShort(from.readShort());
        } else {
            to.put(from.readByte());
        }
    }
}

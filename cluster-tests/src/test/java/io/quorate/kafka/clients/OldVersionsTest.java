/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.kafka.AnyVersion;
import io.quorate.kafka.versions.OldVersion;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.Type;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** The codec of Kafka 3.9 has the old version and the newer one, so it can judge each translation. */
@Tag("kafka-clients")
@ParameterizedClass(name = "{0}")
@EnumSource
@DisplayName("An old version of a request")
class OldVersionsTest {
    private static final int SEEDS = 200;

    /** Kafka's codec refuses to write another type of pattern in an old version. */
    private static final byte LITERAL = 3;

    private final OldVersion old;
    private final ApiMessageType api;
    private final short version;
    private final short newer;

    OldVersionsTest(OldVersion old) {
        int split = old.name().lastIndexOf('_');
        this.old = old;
        this.api = ApiMessageType.valueOf(old.name().substring(0, split));
        this.version = Short.parseShort(old.name().substring(split + 1));
        this.newer = api.lowestSupportedVersion();
    }

    @Test
    @DisplayName("has, in the client of the other tests, the schemas of Kafka 3.9")
    void schemas() throws Exception {
        assertEquals(old, OldVersion.of(api, version));
        assertEquals(
                schemaOf("Request"),
                AnyVersion.requestSchema(api, version).toString().replace("NULLABLE_ARRAY", "ARRAY"));
        assertEquals(
                schemaOf("Response"), AnyVersion.responseSchema(api, version).toString());
    }

    @Test
    @DisplayName("becomes the newer request that Kafka 3.9 makes of it")
    void request() throws Throwable {
        for (int seed = 0; seed < SEEDS; seed++) {
            ByteBuffer request = randomBytes(AnyVersion.requestSchema(api, version), seed);
            Object message = read("Request", request, version);
            if (api == ApiMessageType.OFFSET_COMMIT) {
                for (Object partition : rows(message, "topics", "partitions")) {
                    partition
                            .getClass()
                            .getMethod("setCommitTimestamp", long.class)
                            .invoke(partition, -1L);
                }
            }

            assertEquals(write(message, newer), old.upgrade(new ByteBufferAccessor(request)), "seed " + seed);
        }
    }

    @Test
    @DisplayName("is answered with the bytes that Kafka 3.9 writes")
    void response() throws Throwable {
        for (int seed = 0; seed < SEEDS; seed++) {
            ByteBuffer bytes = randomBytes(api.responseSchemas()[newer], seed);
            Object message = read("Response", bytes, newer);
            if (api == ApiMessageType.DESCRIBE_CONFIGS) {
                for (Object config : rows(message, "results", "configs")) {
                    boolean isDefault = config.getClass()
                            .getMethod("configSource")
                            .invoke(config)
                            .equals((byte) 5);
                    config.getClass().getMethod("setIsDefault", boolean.class).invoke(config, isDefault);
                }
            }
            ApiMessage response = api.newResponse();
            response.read(new ByteBufferAccessor(bytes), newer);

            assertEquals(write(message, version), old.downgrade(response), "seed " + seed);
        }
    }

    private static ByteBuffer randomBytes(Schema schema, int seed) {
        Object value = randomValue(schema, "", new Random(seed * 0x9E3779B97F4A7C15L));
        ByteBuffer bytes = ByteBuffer.allocate(schema.sizeOf(value));
        schema.write(bytes, value);
        return bytes.flip();
    }

    private static Object randomValue(Type type, String name, Random random) {
        if (type instanceof Schema schema) {
            Struct struct = new Struct(schema);
            for (BoundField field : schema.fields()) {
                struct.set(field, randomValue(field.def.type, field.def.name, random));
            }
            return struct;
        }
        if (type.isNullable() && random.nextInt(4) == 0) {
            return null;
        }
        if (type.isArray()) {
            return Stream.generate(() -> randomValue(type.arrayElementType().orElseThrow(), name, random))
                    .limit(random.nextInt(4))
                    .toArray();
        }
        if (name.equals("pattern_type")) {
            return LITERAL;
        }
        return switch (type.toString()) {
            case "BOOLEAN" -> random.nextBoolean();
            case "INT8" -> (byte) random.nextInt(7);
            case "INT16" -> (short) random.nextInt();
            case "INT32" -> random.nextInt();
            case "INT64" -> random.nextLong();
            default -> "ü".repeat(random.nextInt(5)) + random.nextInt();
        };
    }

    /** Its text does not tell which lists may be null. */
    private String schemaOf(String kind) throws Exception {
        return ((Object[]) classOf(kind).getField("SCHEMAS").get(null))[version].toString();
    }

    private Object read(String kind, ByteBuffer bytes, short in) throws Exception {
        Object readable = ofKafka39("protocol.ByteBufferAccessor")
                .getConstructor(ByteBuffer.class)
                .newInstance(bytes.duplicate());
        return classOf(kind)
                .getConstructor(ofKafka39("protocol.Readable"), short.class)
                .newInstance(readable, in);
    }

    private static Object write(Object message, short in) throws Throwable {
        // Reflection would load the types of all methods, and some of them need Jackson.
        MethodType type = MethodType.methodType(ByteBuffer.class, ofKafka39("protocol.Message"), short.class);
        return MethodHandles.publicLookup()
                .findStatic(ofKafka39("protocol.MessageUtil"), "toByteBuffer", type)
                .invoke(message, in);
    }

    /** The elements of the inner lists of a message. */
    private static List<Object> rows(Object message, String outer, String inner) throws Exception {
        List<Object> rows = new ArrayList<>();
        for (Object each : (List<?>) message.getClass().getMethod(outer).invoke(message)) {
            rows.addAll((List<?>) each.getClass().getMethod(inner).invoke(each));
        }
        return rows;
    }

    private Class<?> classOf(String kind) throws Exception {
        return ofKafka39("message." + api.name + kind + "Data");
    }

    private static Class<?> ofKafka39(String name) throws Exception {
        return Programs.loader("kafka-clients-3.9").loadClass("org.apache.kafka.common." + name);
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.rpc.ErrorInfo;
import io.grpc.MethodDescriptor;
import io.quorate.node.testing.AnyCall;
import io.quorate.v1.CreateQueueRequest;
import io.quorate.v1.DeleteQueueRequest;
import io.quorate.v1.InspectionServiceGrpc;
import io.quorate.v1.QueueServiceGrpc;
import io.quorate.v1.ReceiveRequest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Calls every client method with absurd values in every field. It finds new methods and fields through their
 * descriptors.
 */
@Tag("sockets")
@DisplayName("A request with an absurd value")
@Timeout(180)
class AbsurdRequestsTest {
    private static final String TOPIC = "demo";
    private static final String QUEUE = "workers";

    /** Limit for the depth of nested messages. */
    private static final int DEEPEST = 3;

    @TempDir
    static Path root;

    private static ServerCluster cluster;

    @BeforeAll
    static void start() throws Exception {
        cluster = new ServerCluster(root, 1);
        cluster.startAll();
        cluster.createTopic(TOPIC, 1);
        QueueServiceGrpc.newBlockingStub(cluster.channel(1))
                .createQueue(CreateQueueRequest.newBuilder()
                        .setQueue(QUEUE)
                        .addTopics(TOPIC)
                        .build());
    }

    @AfterAll
    static void stop() {
        cluster.close();
        assertNull(cluster.fatal.get());
    }

    @TestFactory
    @DisplayName("succeeds or is refused with a reason, but never as INTERNAL:")
    Stream<DynamicTest> absurdValues() {
        // A watch does not end by itself.
        Stream<MethodDescriptor<?, ?>> inspection = InspectionServiceGrpc.getServiceDescriptor().getMethods().stream()
                .filter(method -> method.getType().serverSendsOneMessage());
        return Stream.concat(AnyCall.methods(), inspection)
                .map(method -> DynamicTest.dynamicTest(method.getBareMethodName(), () -> tryAll(method)));
    }

    private static void tryAll(MethodDescriptor<?, ?> method) {
        for (Message request : absurd(AnyCall.request(method), 0)) {
            AnyCall call = AnyCall.make(cluster.channel(1), method, request);
            if (!call.status().isOk()) {
                checkRefusal(call, method.getBareMethodName() + " " + shown(request));
            }
        }
    }

    private static void checkRefusal(AnyCall call, String what) {
        assertTrue(call.refusal().isPresent(), what + " got no reason: " + call.status());
        ErrorInfo info = call.refusal().get();
        assertEquals("quorate", info.getDomain(), what);
        assertNotEquals("INTERNAL", info.getReason(), what + ": " + call.status());
        assertFalse(call.status().getDescription().isBlank(), what);
    }

    private static String shown(Message request) {
        String text = request.toString().replace('\n', ' ');
        return text.substring(0, Math.min(text.length(), 300));
    }

    /** Returns copies of the message, each with an absurd value in one field or nested field. */
    private static List<Message> absurd(Message prototype, int depth) {
        Message base = named(prototype);
        List<Message> all = new ArrayList<>(List.of(prototype, base));
        for (FieldDescriptor field : prototype.getDescriptorForType().getFields()) {
            for (Object value : values(base, field, depth)) {
                Message.Builder changed = base.toBuilder();
                if (field.isRepeated()) {
                    changed.addRepeatedField(field, value);
                } else {
                    changed.setField(field, value);
                }
                all.add(changed.build());
            }
        }
        return all;
    }

    /** Names a group, or an existing queue or topic, because the node would otherwise not check the remaining fields. */
    private static Message named(Message prototype) {
        FieldDescriptor group = prototype.getDescriptorForType().findFieldByName("group");
        if (group != null) {
            return prototype.toBuilder().setField(group, "readers").build();
        }
        if (prototype instanceof ReceiveRequest receive) {
            return receive.toBuilder().setQueue(QUEUE).setWaitMs(0).build();
        }
        FieldDescriptor queue = prototype.getDescriptorForType().findFieldByName("queue");
        if (queue != null) {
            return prototype.toBuilder()
                    .setField(queue, prototype instanceof DeleteQueueRequest ? "other" : QUEUE)
                    .build();
        }
        FieldDescriptor transaction = prototype.getDescriptorForType().findFieldByName("transactional_id");
        if (transaction != null) {
            return prototype.toBuilder().setField(transaction, "copier").build();
        }
        FieldDescriptor topic = prototype.getDescriptorForType().findFieldByName("topic");
        String message = prototype.getDescriptorForType().getName();
        // Creation and deletion use another name, so that the topic of the other requests stays.
        boolean comesOrGoes = message.startsWith("CreateTopic") || message.startsWith("DeleteTopic");
        return topic == null
                ? prototype
                : prototype.toBuilder()
                        .setField(topic, comesOrGoes ? "other" : TOPIC)
                        .build();
    }

    private static List<?> values(Message base, FieldDescriptor field, int depth) {
        return switch (field.getJavaType()) {
            case INT -> List.of(-1, Integer.MAX_VALUE, Integer.MIN_VALUE);
            case LONG -> List.of(-1L, Long.MAX_VALUE, Long.MIN_VALUE);
            case FLOAT -> List.of(Float.NaN);
            case DOUBLE -> List.of(Double.NaN);
            // True is never absurd, and a read with follow=true would not end.
            case BOOLEAN -> List.of(false);
            case STRING ->
                List.of("", "x".repeat(20_000), "a\u0000b\r\n", "../../etc/passwd", "ß\uD83D\uDE00", "demo/0");
            case BYTE_STRING ->
                List.of(ByteString.EMPTY, ByteString.copyFromUtf8("x"), ByteString.copyFrom(new byte[1_000]));
            case ENUM -> List.of(field.getEnumType().findValueByNumberCreatingIfUnknown(99));
            case MESSAGE -> depth == DEEPEST ? List.of() : absurd(within(base, field), depth + 1);
        };
    }

    private static Message within(Message message, FieldDescriptor field) {
        return message.newBuilderForType().newBuilderForField(field).build();
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.http;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.quorate.node.protocol.http.json.Shape;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Ties a method and a path to a gRPC call. The path's variables are fields of the request. The other fields come from
 * the body of a POST or PATCH, and from the query otherwise.
 *
 * @param name the operation's name in the OpenAPI description
 * @param input the fields of the body or query
 * @param output the fields of the response, or of one record in a stream
 */
record Route(
        String method,
        String path,
        String name,
        String summary,
        Kind kind,
        MethodDescriptor<Message, Message> rpc,
        Shape input,
        Shape output) {
    enum Kind {
        UNARY,
        APPEND,
        LINES,
        EVENTS
    }

    @SuppressWarnings("unchecked") // Requests are built only from the method's own prototype.
    static Route of(
            String method, String path, MethodDescriptor<? extends Message, ? extends Message> call, String summary) {
        MethodDescriptor<Message, Message> rpc = (MethodDescriptor<Message, Message>) call;
        Route route = new Route(
                method,
                path,
                requireNonNull(rpc.getBareMethodName()),
                summary,
                Kind.UNARY,
                rpc,
                Shape.of(prototype(rpc.getRequestMarshaller()).getDescriptorForType()),
                Shape.of(prototype(rpc.getResponseMarshaller()).getDescriptorForType()));
        for (String variable : route.variables()) {
            route = route.withInput(shape -> shape.without(variable));
        }
        return route;
    }

    private static Message prototype(MethodDescriptor.Marshaller<Message> marshaller) {
        return requireNonNull(((PrototypeMarshaller<Message>) marshaller).getMessagePrototype());
    }

    Route as(String newName, Kind newKind) {
        return new Route(method, path, newName, summary, newKind, rpc, input, output);
    }

    Route withInput(UnaryOperator<Shape> change) {
        return new Route(method, path, name, summary, kind, rpc, change.apply(input), output);
    }

    Route withOutput(UnaryOperator<Shape> change) {
        return new Route(method, path, name, summary, kind, rpc, input, change.apply(output));
    }

    boolean hasBody() {
        return method.equals("POST") || method.equals("PATCH");
    }

    boolean answers(String requestMethod) {
        return method.equals(requestMethod)
                || (requestMethod.equals("HEAD") && method.equals("GET") && kind == Kind.UNARY);
    }

    Message.Builder newRequest() {
        return prototype(rpc.getRequestMarshaller()).newBuilderForType();
    }

    List<String> variables() {
        return match(path).orElseThrow().stream().map(Map.Entry::getKey).toList();
    }

    /**
     * Returns the variables with their values; empty if the path is not this route's.
     *
     * @param requestPath as {@link Router#pathOf} returns it
     */
    Optional<List<Map.Entry<String, String>>> match(String requestPath) {
        String[] expected = path.split("/", 0);
        String[] actual = requestPath.split("/", 0);
        if (expected.length != actual.length) {
            return Optional.empty();
        }
        List<Map.Entry<String, String>> values = new ArrayList<>();
        for (int at = 0; at < expected.length; at++) {
            if (expected[at].startsWith("{")) {
                values.add(Map.entry(
                        expected[at].substring(1, expected[at].length() - 1),
                        actual[at].replace("%2F", "/").replace("%25", "%")));
            } else if (!expected[at].equals(actual[at])) {
                return Optional.empty();
            }
        }
        return Optional.of(values);
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc.access;

import io.grpc.MethodDescriptor;
import io.quorate.node.door.access.Action;
import java.io.InputStream;
import java.util.List;
import java.util.function.Function;

/**
 * Translates the requests of one method to actions of the door.
 *
 * @param opening stands for the action until the request has arrived
 * @param relayedTopics the topics that a response names, if it can come from the leader and name others than its request
 */
record MethodRule<Q, P>(
        MethodDescriptor<Q, P> method,
        Action opening,
        Function<Q, Action> action,
        Function<P, List<String>> relayedTopics) {

    static <Q, P> MethodRule<Q, P> rule(MethodDescriptor<Q, P> method, Action always) {
        return rule(method, request -> always);
    }

    static <Q, P> MethodRule<Q, P> rule(MethodDescriptor<Q, P> method, Function<Q, Action> action) {
        Q empty = method.parseRequest(InputStream.nullInputStream());
        return new MethodRule<>(method, action.apply(empty), action, response -> List.of());
    }

    MethodRule<Q, P> relaying(Function<P, List<String>> topics) {
        return new MethodRule<>(method, opening, action, topics);
    }
}

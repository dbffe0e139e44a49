/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc.log;

import io.quorate.node.api.Marks;
import io.quorate.node.api.NodeApi;
import io.quorate.node.api.ReadConsistency;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.protocol.rpc.SignsOfLife;
import io.quorate.node.seam.EventLoop;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The parts that all calls of the log service share.
 *
 * @param decoder gives reads their turns on the decode thread
 * @param maxBatchBytes the largest batch that any topic may take
 */
record LogContext(
        Supplier<NodeApi> node,
        EventLoop loop,
        SignsOfLife signs,
        OpenStreams streams,
        WaitingAppends waiting,
        DecodeTurns decoder,
        int maxBatchBytes) {
    NodeApi api() {
        return node.get();
    }

    /** Passes on the marks of this node's replica, if it can be read. This asks no other node. */
    void withLocalMarks(TopicPartition partition, Consumer<Marks> then) {
        api().tail(partition, ReadConsistency.LOCAL, tail -> tail.ifOkOrElse(then, unreadable -> {}));
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc.log;

import io.grpc.stub.StreamObserver;
import io.quorate.node.api.Refusal;
import io.quorate.node.door.Door;
import io.quorate.node.door.stream.OpenStreams;
import io.quorate.node.protocol.rpc.ErrorMapping;
import io.quorate.node.protocol.rpc.SignsOfLife;
import io.quorate.node.seam.EventLoop;
import java.util.Optional;

/**
 * The parts that all calls of the log service share.
 *
 * @param maxBatchBytes the largest batch that any topic may take
 */
record LogContext(Door door, EventLoop loop, SignsOfLife signs, BatchDecoder decoder, int maxBatchBytes) {
    OpenStreams streams() {
        return door.openStreams();
    }

    /** Counts the call, or refuses it and returns false. */
    boolean admit(OpenStreams.Call call, StreamObserver<?> client) {
        Optional<Refusal> refusal = streams().admit(call);
        refusal.map(ErrorMapping::toStatus).ifPresent(client::onError);
        return refusal.isEmpty();
    }
}

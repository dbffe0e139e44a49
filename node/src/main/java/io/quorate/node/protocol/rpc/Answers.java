/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc;

import io.grpc.stub.StreamObserver;
import io.quorate.node.api.NodeApi;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.api.TopicPartition;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends the response or the refusal of a call. */
public final class Answers {
    private static final Logger LOG = LoggerFactory.getLogger(Answers.class);

    private Answers() {}

    /** Runs {@code answer} once the node knows whether the partition exists; see {@link NodeApi#whenKnown}. */
    public static void whenKnown(NodeApi node, TopicPartition partition, StreamObserver<?> client, Runnable answer) {
        Consumer<Refusal> refuse = refusal -> client.onError(ErrorMapping.toStatus(refusal));
        node.whenKnown(partition, refusal -> unlessRefused(refusal, refuse, answer));
    }

    /**
     * Runs {@code answer} unless there is a refusal. An exception ends the call as INTERNAL: this may run later, when
     * no {@link CallGate} is there to catch it.
     */
    public static void unlessRefused(Optional<Refusal> refusal, Consumer<Refusal> refuse, Runnable answer) {
        if (refusal.isPresent()) {
            refuse.accept(refusal.get());
            return;
        }
        try {
            answer.run();
        } catch (RuntimeException bug) {
            LOG.error("a call failed", bug);
            refuse.accept(CallGate.internalError());
        }
    }

    /** Answers a request that is safe to send again after an unknown outcome. */
    public static <T, P> void send(StreamObserver<P> client, Result<T> result, Function<T, P> toResponse) {
        result.map(toResponse)
                .ifOkOrElse(
                        response -> send(client, response),
                        refusal -> client.onError(ErrorMapping.withRetryable(refusal, refusal.retryMayHelp(true))));
    }

    public static <P> void send(StreamObserver<P> client, P response) {
        client.onNext(response);
        client.onCompleted();
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.http.records;

import com.google.protobuf.Message;
import io.quorate.node.protocol.http.exchange.Backend;
import io.quorate.node.protocol.http.exchange.Clients;
import io.quorate.node.protocol.http.exchange.Exchange;
import io.quorate.node.protocol.http.exchange.NodeCalls;
import io.quorate.v1.GetValueRequest;
import io.quorate.v1.GetValueResponse;
import io.quorate.v1.LogServiceGrpc;
import io.quorate.wire.session.SessionToken;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Looks a key up in all partitions of a topic. Writers hash keys in different ways, and a topic may have grown, so any
 * partition may have a value. If one does not answer, the exchange is refused. HTTP loop only.
 */
public final class KeyLookup {
    private final Exchange exchange;
    private final GetValueRequest request;
    private final NodeCalls firstCall;
    private final TopicCalls topicCalls;

    private final Set<Integer> withValue = new TreeSet<>();

    /** The answer whose value was appended last; the first answer while none has a value. */
    private GetValueResponse newest = GetValueResponse.getDefaultInstance();

    private SessionToken session = SessionToken.EMPTY;

    /** The highest of all answers; {@link Long#MAX_VALUE} if one has no bound. */
    private long stalenessMillis;

    /** @param request names no partition */
    public KeyLookup(Backend backend, Exchange exchange, GetValueRequest request) {
        this.exchange = exchange;
        this.request = request;
        this.firstCall = new NodeCalls(backend, exchange);
        this.topicCalls = new TopicCalls(backend, exchange, request.getTopic(), exchange::refuse);
    }

    /** Replies with the value that was appended last. */
    public void start(Consumer<Message> reply) {
        askAll(this::note, () -> reply.accept(summary()));
    }

    /** Asks the partition that a producer chooses, and then the others. Its answer says how many there are. */
    void askAll(Consumer<GetValueResponse> onAnswer, Runnable then) {
        Consumer<GetValueResponse> askOthers = first -> ask(
                IntStream.range(0, first.getPartitionCount())
                        .filter(partition -> partition != first.getPartition())
                        .boxed()
                        .toList(),
                onAnswer,
                then);
        firstCall.ask(LogServiceGrpc.getGetValueMethod(), request, onAnswer.andThen(askOthers), exchange::refuse);
    }

    void ask(List<Integer> partitions, Consumer<GetValueResponse> onAnswer, Runnable then) {
        TopicCalls.Step<Integer> step = (partition, calls, done) -> calls.askWithinQuota(
                LogServiceGrpc.getGetValueMethod(),
                request.toBuilder().setPartition(partition).build(),
                onAnswer.andThen(answer -> done.run()),
                problem -> {
                    topicCalls.fail(problem.after("partition " + partition + " may have the key: "));
                    done.run();
                });
        topicCalls.forEach(partitions, step, then);
    }

    private void note(GetValueResponse answer) {
        if (answer.hasRecord()) {
            withValue.add(answer.getPartition());
        }
        if (answer.hasSessionToken()) {
            session = session.merge(SessionToken.parse(answer.getSessionToken()));
        }
        stalenessMillis = Math.max(stalenessMillis, answer.hasStalenessMs() ? answer.getStalenessMs() : Long.MAX_VALUE);
        if (newest.getPartitionCount() == 0 || appendTimeOf(answer) > appendTimeOf(newest)) {
            newest = answer;
            if (!exchange.client().hold(Clients.footprint(request) + Clients.footprint(answer))) {
                topicCalls.fail(exchange.noMemory());
            }
        }
    }

    private static long appendTimeOf(GetValueResponse answer) {
        return answer.hasRecord() ? answer.getRecord().getAppendTimeMs() : -1;
    }

    private GetValueResponse summary() {
        withValue.remove(newest.getPartition());
        GetValueResponse.Builder summary =
                newest.toBuilder().addAllOtherPartitions(withValue).clearStalenessMs();
        if (stalenessMillis != Long.MAX_VALUE) {
            summary.setStalenessMs(stalenessMillis);
        }
        if (summary.hasSessionToken()) {
            summary.setSessionToken(session.text());
        }
        return summary.build();
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.coordinator.routing;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.replication.group.FieldReader;
import io.quorate.node.replication.group.FieldWriter;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.group.UnreadableLogException;
import io.quorate.node.replication.replica.ReplicaContext;
import io.quorate.node.seam.EventLoop;
import io.quorate.node.seam.PeerMessage;
import io.quorate.raft.Prng;
import io.quorate.raft.log.NodeId;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends this node's questions, and answers those of other nodes. Every question ends in time. Event loop only. */
final class Inquiries {
    private static final Logger LOG = LoggerFactory.getLogger(Inquiries.class);

    static final long TIMEOUT_MILLIS = 1_000;

    private record Open(NodeId asked, Consumer<FieldReader> onAnswer) {}

    private final ReplicaContext node;
    private final Inquiry.Desk desk;
    private final Prng prng;
    private final Map<Long, Open> open = new TreeMap<>();

    Inquiries(ReplicaContext node, Inquiry.Desk desk, Prng prng) {
        this.node = node;
        this.desk = desk;
        this.prng = prng;
    }

    /** Asks the leader of a group, which may be this node. Refuses as NO_LEADER if no leader answers. */
    <T> void askLeader(GroupName group, Inquiry<T> inquiry, Consumer<Result<T>> answer) {
        Result<T> noLeader = Attempts.later("no leader is known for " + group.label() + " at the moment");
        // The client did not choose that node, so its redirection means nothing to the client.
        node.locator()
                .leaderOf(group)
                .ifPresentOrElse(
                        leader -> ask(
                                leader,
                                inquiry,
                                TIMEOUT_MILLIS,
                                result -> answer.accept(result.isRefusedAs(Reason.NOT_LEADER) ? noLeader : result)),
                        () -> answer.accept(noLeader));
    }

    <T> void ask(NodeId asked, Inquiry<T> inquiry, long timeoutMillis, Consumer<Result<T>> answer) {
        // The id is random, so that a late answer to an earlier process answers nothing.
        long id = prng.nextLong();
        Consumer<Result<T>> once = result -> {
            if (open.remove(id) != null) {
                answer.accept(result);
            }
        };
        EventLoop.Timer timeout = node.loop()
                .schedule(
                        TimeUnit.MILLISECONDS.toNanos(timeoutMillis),
                        () -> once.accept(Attempts.later(
                                "node " + asked.value() + " did not answer within " + timeoutMillis + " ms")));
        Consumer<Result<T>> inTime = once.andThen(result -> timeout.cancel());
        open.put(
                id,
                new Open(
                        asked,
                        in -> inTime.accept(
                                in.flag()
                                        ? new Result.Ok<>(inquiry.readValue(in))
                                        : new Result.Refused<>(readRefusal(in)))));
        if (asked.equals(node.self())) {
            inquiry.putTo(desk, inTime);
        } else {
            FieldWriter out = new FieldWriter();
            inquiry.write(out);
            node.transport().send(asked, new PeerMessage.Question(id, out.toPayload()));
        }
    }

    /** Returns false if the message is malformed, or only a newer release understands it. */
    boolean deliver(NodeId from, PeerMessage.Exchange message) {
        FieldReader in = new FieldReader(message.body(), "a message");
        Open question = open.get(message.id());
        try {
            if (message instanceof PeerMessage.Question) {
                answer(from, message.id(), Inquiry.read(in));
            } else if (question != null && question.asked().equals(from)) {
                question.onAnswer().accept(in);
            }
            return true;
        } catch (UnreadableLogException unreadable) {
            LOG.debug("skipped a message from {}", from, unreadable);
            return false;
        }
    }

    private <T> void answer(NodeId to, long id, Inquiry<T> inquiry) {
        inquiry.putTo(desk, result -> {
            FieldWriter out = new FieldWriter();
            result.ifOkOrElse(
                    value -> inquiry.writeValue(out.flag(true), value), refusal -> write(out.flag(false), refusal));
            node.transport().send(to, new PeerMessage.Answer(id, out.toPayload()));
        });
    }

    private static void write(FieldWriter out, Refusal refusal) {
        out.list(
                refusal.metadata().entrySet(), entry -> out.text(entry.getKey()).text(entry.getValue()));
        out.text(refusal.reason().name()).text(refusal.message()).number(refusal.retryAfterMillis());
    }

    private static Refusal readRefusal(FieldReader in) {
        Map<String, String> metadata = new TreeMap<>();
        in.each(() -> metadata.put(in.text(), in.text()));
        String name = in.text();
        Reason reason = Arrays.stream(Reason.values())
                .filter(known -> known.name().equals(name))
                .findFirst()
                .orElse(Reason.INTERNAL);
        return new Refusal(reason, in.text(), metadata, in.number());
    }
}

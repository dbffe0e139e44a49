/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.ask;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.replication.group.FieldReader;
import io.quorate.node.replication.group.FieldWriter;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.group.UnreadableLogException;
import io.quorate.node.seam.EventLoop;
import io.quorate.node.seam.PeerMessage;
import io.quorate.raft.Prng;
import io.quorate.raft.log.NodeId;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends this node's questions, and passes those of other nodes to the handler of their kind. Every question ends once
 * and in time: with its answer, or as NO_LEADER. Event loop only.
 */
public final class Questions {
    private static final Logger LOG = LoggerFactory.getLogger(Questions.class);

    private static final List<Integer> HAND_WRITTEN_KINDS = List.of(1, 2, 3, 127);
    private static final int REFUSAL_MARK = 0;
    private static final long MIN_LIMIT_MILLIS = 1_000;
    private static final long RETRY_MILLIS = 50;
    private static final int MAX_SERVED_IDS = 1_024;

    /** Reads a question after its kind, and has it answered. */
    private interface Handler {
        void take(long id, FieldReader in, Consumer<FieldWriter> reply);
    }

    private record Open(NodeId asked, int kind, Consumer<FieldReader> onAnswer, Runnable onDisconnected) {}

    private final NodeId self;
    private final EventLoop loop;
    private final BiConsumer<NodeId, PeerMessage> transport;
    private final Function<GroupName, Optional<NodeId>> leaders;
    private final Prng prng;
    private final long limitMillis;
    private final Map<Integer, Handler> kinds = new TreeMap<>();
    /** This node's unanswered questions, by id. */
    private final Map<Long, Open> open = new TreeMap<>();
    /** The ids of the last questions that must not be served twice, the oldest first. */
    private final Set<Long> served = new LinkedHashSet<>();

    public Questions(
            NodeId self,
            EventLoop loop,
            BiConsumer<NodeId, PeerMessage> transport,
            Function<GroupName, Optional<NodeId>> leaders,
            Prng prng,
            long electionTimeoutMillis) {
        this.self = self;
        this.loop = loop;
        this.transport = transport;
        this.leaders = leaders;
        this.prng = prng;
        // A leader may ask a majority before it answers. Each of the two round trips may take an election timeout.
        limitMillis = Math.max(MIN_LIMIT_MILLIS, 2 * electionTimeoutMillis);
    }

    /**
     * Lets this node answer one of the kinds that were released with hand-written bytes.
     *
     * @param reader reads the fields after the kind
     * @param handler answers at most once
     */
    public <T, Q extends Question<T>> void register(
            int kind, Function<FieldReader, Q> reader, BiConsumer<Q, Consumer<Result<T>>> handler) {
        if (!HAND_WRITTEN_KINDS.contains(kind)) {
            throw new IllegalArgumentException("question kind " + kind + " is new, so it must be a ProtobufKind");
        }
        add(kind, reader, any -> false, handler);
    }

    <T, Q extends Question<T>> void add(
            int kind,
            Function<FieldReader, Q> reader,
            Predicate<Q> isOnce,
            BiConsumer<Q, Consumer<Result<T>>> handler) {
        Handler earlier = kinds.putIfAbsent(kind, (id, in, reply) -> {
            Q question = reader.apply(in);
            if (!isOnce.test(question) || noteFirst(id)) {
                handler.accept(question, result -> reply.accept(write(question, result)));
            }
        });
        if (earlier != null) {
            throw new IllegalArgumentException("question kind " + kind + " is registered twice");
        }
    }

    /** Returns false for a duplicate. */
    private boolean noteFirst(long id) {
        if (served.size() == MAX_SERVED_IDS) {
            served.remove(served.iterator().next());
        }
        return served.add(id);
    }

    /** Returns how long an ordinary question waits for its answer. */
    public long limitMillis() {
        return limitMillis;
    }

    /** Asks the leader of a group, which may be this node. */
    public <T> void askLeader(GroupName group, Question<T> question, Consumer<Result<T>> answer) {
        askLeader(group, question, 0, answer);
    }

    /** @param workMillis see {@link #ask} */
    public <T> void askLeader(GroupName group, Question<T> question, long workMillis, Consumer<Result<T>> answer) {
        leaders.apply(group)
                .ifPresentOrElse(
                        leader -> ask(leader, question, workMillis, asLeaderOf(group, answer)),
                        () -> answer.accept(noLeader(group)));
    }

    /** The client did not choose the node that was asked, so its redirection means nothing to the client. */
    public static <T> Consumer<Result<T>> asLeaderOf(GroupName group, Consumer<Result<T>> answer) {
        return result -> answer.accept(result.isRefusedAs(Reason.NOT_LEADER) ? noLeader(group) : result);
    }

    public static <T> Result<T> noLeader(GroupName group) {
        return later("no leader is known for " + group.label() + " at the moment");
    }

    /**
     * Asks a node, which may be this one. The answer may arrive before the call returns.
     *
     * @param workMillis extends the time limit, for a question that makes much work
     */
    public <T> void ask(NodeId asked, Question<T> question, long workMillis, Consumer<Result<T>> answer) {
        ask(asked, question, workMillis, false, answer);
    }

    /** Like {@link #ask}, and ends as soon as the connection breaks. So a killed node costs no time limit. */
    public <T> void askWhileConnected(NodeId asked, Question<T> question, Consumer<Result<T>> answer) {
        askWhileConnected(asked, question, 0, answer);
    }

    public <T> void askWhileConnected(NodeId asked, Question<T> question, long workMillis, Consumer<Result<T>> answer) {
        ask(asked, question, workMillis, true, answer);
    }

    public void onDisconnected(NodeId peer) {
        open.values().stream()
                .filter(question -> question.asked().equals(peer))
                .toList()
                .forEach(question -> question.onDisconnected().run());
    }

    private <T> void ask(
            NodeId asked, Question<T> question, long workMillis, boolean needsConnection, Consumer<Result<T>> answer) {
        // The id is random, so that a late answer to an earlier process answers nothing.
        long id = prng.nextLong();
        long millis = limitMillis + workMillis;
        EventLoop.Timer timeout = loop.schedule(TimeUnit.MILLISECONDS.toNanos(millis), () -> {
            open.remove(id);
            answer.accept(later("node " + asked.value() + " did not answer within " + millis + " ms"));
        });
        Consumer<Result<T>> end = result -> {
            open.remove(id);
            timeout.cancel();
            answer.accept(result);
        };
        open.put(id, new Open(asked, question.kind(), in -> end.accept(read(question, in)), () -> {
            if (needsConnection) {
                end.accept(later("the connection to node " + asked.value() + " broke"));
            }
        }));
        FieldWriter out = new FieldWriter().number(question.kind());
        question.write(out);
        send(asked, new PeerMessage.Question(id, out.toPayload()));
    }

    private static <T> Result<T> later(String why) {
        return new Result.Refused<>(Refusal.of(Reason.NO_LEADER, why).retryAfter(RETRY_MILLIS));
    }

    private void send(NodeId to, PeerMessage.Exchange message) {
        if (to.equals(self)) {
            deliver(self, message);
        } else {
            transport.accept(to, message);
        }
    }

    /** Whether the message is a question of this kind, or answers an open one. */
    public boolean isOfKind(PeerMessage.Exchange message, int kind) {
        if (message instanceof PeerMessage.Answer) {
            Open question = open.get(message.id());
            return question != null && question.kind() == kind;
        }
        try {
            return new FieldReader(message.body(), "a message").integer() == kind;
        } catch (UnreadableLogException unreadable) {
            return false;
        }
    }

    /** Returns false if the message is malformed, or only a newer release understands it. */
    public boolean deliver(NodeId from, PeerMessage.Exchange message) {
        FieldReader in = new FieldReader(message.body(), "a message");
        try {
            if (message instanceof PeerMessage.Question) {
                return answer(
                        message.id(), in, out -> send(from, new PeerMessage.Answer(message.id(), out.toPayload())));
            }
            Open question = open.get(message.id());
            if (question != null && question.asked().equals(from)) {
                question.onAnswer().accept(in);
            }
            return true;
        } catch (UnreadableLogException unreadable) {
            LOG.debug("skipped a message from {}", from, unreadable);
            return false;
        }
    }

    private boolean answer(long id, FieldReader in, Consumer<FieldWriter> reply) {
        int kind = in.integer();
        Handler handler = kinds.get(kind);
        if (handler == null) {
            reply.accept(write(Refusal.of(
                    Reason.FEATURE_NOT_ENABLED,
                    "node " + self.value() + " does not know questions of kind " + kind
                            + "; start it with the release that the other nodes run")));
            return false;
        }
        handler.take(id, in, reply);
        return true;
    }

    private static <T> FieldWriter write(Question<T> question, Result<T> result) {
        if (result instanceof Result.Refused<T> refused) {
            return write(refused.refusal());
        }
        FieldWriter out = new FieldWriter().number(question.valueMark());
        question.writeValue(out, ((Result.Ok<T>) result).value());
        return out;
    }

    private static FieldWriter write(Refusal refusal) {
        FieldWriter out = new FieldWriter().number(REFUSAL_MARK);
        out.list(
                refusal.metadata().entrySet(), entry -> out.text(entry.getKey()).text(entry.getValue()));
        return out.text(refusal.reason().name()).text(refusal.message()).number(refusal.retryAfterMillis());
    }

    private static <T> Result<T> read(Question<T> question, FieldReader in) {
        int mark = in.integer();
        if (mark == question.valueMark()) {
            return new Result.Ok<>(question.readValue(in));
        }
        if (mark == REFUSAL_MARK) {
            return new Result.Refused<>(readRefusal(in));
        }
        throw in.unreadable("an answer that begins with " + mark);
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

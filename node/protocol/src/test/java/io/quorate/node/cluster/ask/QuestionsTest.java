/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.ask;

import static io.quorate.node.cluster.ask.AskingNode.PEER;
import static io.quorate.node.cluster.ask.AskingNode.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Int64Value;
import com.google.protobuf.StringValue;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.protocol.rpc.GrpcServers;
import io.quorate.node.seam.PeerMessage;
import io.quorate.raft.log.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("A question between nodes")
class QuestionsTest {
    private static final ProtobufKind<StringValue, Int64Value> LENGTH =
            new ProtobufKind<>(1_000, StringValue.parser(), Int64Value.parser());
    private static final Question<Int64Value> QUESTION = LENGTH.question(StringValue.of("abc"));
    private static final Result<Int64Value> THREE = new Result.Ok<>(Int64Value.of(3));

    private final AskingNode asker = new AskingNode(400);
    private final AskingNode other = new AskingNode(400);

    private static void teach(AskingNode node) {
        LENGTH.register(
                node.questions,
                (text, answer) -> answer.accept(
                        new Result.Ok<>(Int64Value.of(text.getValue().length()))));
    }

    @Test
    @DisplayName("gets one answer, although the network repeats it and the time limit passes")
    void once() {
        teach(other);
        List<Result<Int64Value>> answers = asker.ask(QUESTION);

        assertTrue(other.questions.deliver(PEER, asker.sent.remove()));
        asker.questions.deliver(PEER, other.sent.element());
        asker.questions.deliver(PEER, other.sent.element());
        asker.loop.pass(Duration.ofSeconds(5));

        assertEquals(List.of(THREE), answers);
    }

    @Test
    @DisplayName("that must take effect once is served once, although the network repeats it after another")
    void servedOnce() {
        List<StringValue> served = new ArrayList<>();
        LENGTH.register(other.questions, any -> true, (text, answer) -> served.add(text));
        asker.ask(QUESTION);
        asker.ask(QUESTION);

        asker.sent.forEach(question -> other.questions.deliver(PEER, question));
        asker.sent.forEach(question -> other.questions.deliver(PEER, question));

        assertEquals(2, served.size());
    }

    @Test
    @DisplayName("to the node itself is answered without the network")
    void toItself() {
        teach(asker);
        List<Result<Int64Value>> answers = new ArrayList<>();

        asker.questions.ask(new NodeId(1), QUESTION, 0, answers::add);

        assertEquals(List.of(THREE), answers);
        assertTrue(asker.sent.isEmpty());
    }

    @Test
    @DisplayName("takes no answer from a node that was not asked")
    void fromAnotherNode() {
        teach(other);
        List<Result<Int64Value>> answers = asker.ask(QUESTION);
        other.questions.deliver(PEER, asker.sent.remove());

        asker.questions.deliver(new NodeId(3), other.sent.remove());

        assertEquals(List.of(), answers);
    }

    @ParameterizedTest(name = "election timeout {0} ms: {1} ms")
    @CsvSource({"400, 1000", "3000, 6000"})
    @DisplayName("that gets no answer ends at its time limit, and ignores a later answer")
    void silence(long electionTimeoutMillis, long limitMillis) {
        AskingNode node = new AskingNode(electionTimeoutMillis);
        List<Result<Int64Value>> answers = node.ask(QUESTION);
        node.loop.pass(Duration.ofMillis(limitMillis - 1));
        assertEquals(List.of(), answers);

        node.loop.pass(Duration.ofMillis(1));
        teach(other);
        other.questions.deliver(PEER, node.sent.remove());
        node.questions.deliver(PEER, other.sent.remove());

        assertEquals(1, answers.size());
        assertTrue(answers.get(0).isRefusedAs(Reason.NO_LEADER));
    }

    @Test
    @DisplayName("of a kind that the other node does not know is refused at once")
    void unknownKind() {
        List<Result<Int64Value>> answers = asker.ask(QUESTION);

        assertFalse(other.questions.deliver(PEER, asker.sent.remove()));
        asker.questions.deliver(PEER, other.sent.remove());

        assertTrue(answers.get(0).isRefusedAs(Reason.FEATURE_NOT_ENABLED));
    }

    @ParameterizedTest(name = "{0} bytes more than a frame: refused {1}")
    @CsvSource({"-100, false", "0, true"})
    @DisplayName("is refused if its answer is larger than a frame, which would end the link")
    void largeAnswer(int excess, boolean refused) {
        ProtobufKind<Int64Value, StringValue> text =
                new ProtobufKind<>(1_001, Int64Value.parser(), StringValue.parser());
        text.register(
                other.questions,
                (length, answer) ->
                        answer.accept(new Result.Ok<>(StringValue.of("x".repeat((int) length.getValue())))));
        List<Result<StringValue>> answers =
                asker.ask(text.question(Int64Value.of(GrpcServers.MAX_PEER_FRAME_BYTES + excess)));

        other.questions.deliver(PEER, asker.sent.remove());
        asker.questions.deliver(PEER, other.sent.remove());

        assertEquals(refused, answers.get(0).isRefusedAs(Reason.LIMIT_REACHED));
    }

    @ParameterizedTest(name = "\"{0}\"")
    @ValueSource(strings = {"", "ff", "e807ff"})
    @DisplayName("that is malformed is dropped")
    void malformedQuestion(String hex) {
        teach(other);

        assertFalse(other.questions.deliver(PEER, new PeerMessage.Question(9, bytes(hex))));
        assertTrue(other.sent.isEmpty());
    }

    @ParameterizedTest(name = "\"{0}\"")
    @ValueSource(strings = {"", "02", "01ff", "0005"})
    @DisplayName("whose answer is malformed ends at its time limit")
    void malformedAnswer(String hex) {
        List<Result<Int64Value>> answers = asker.ask(QUESTION);

        assertFalse(asker.questions.deliver(
                PEER, new PeerMessage.Answer(asker.sent.remove().id(), bytes(hex))));
        asker.loop.pass(Duration.ofSeconds(1));

        assertTrue(answers.get(0).isRefusedAs(Reason.NO_LEADER));
    }

    @Test
    @DisplayName("cannot have its kind registered twice")
    void twice() {
        teach(other);

        assertEquals(
                "question kind 1000 is registered twice",
                assertThrows(IllegalArgumentException.class, () -> teach(other)).getMessage());
    }

    @Test
    @DisplayName("of a new kind cannot have hand-written bytes")
    void handWritten() {
        assertThrows(
                IllegalArgumentException.class,
                () -> other.questions.<Int64Value, Question<Int64Value>>register(
                        4, in -> QUESTION, (asked, answer) -> {}));
    }
}

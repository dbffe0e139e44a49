/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.oracle;

import static org.apache.kafka.common.message.ApiMessageType.CONSUMER_GROUP_HEARTBEAT;
import static org.apache.kafka.common.protocol.Errors.GROUP_ID_NOT_FOUND;
import static org.apache.kafka.common.protocol.Errors.INVALID_REQUEST;
import static org.apache.kafka.common.protocol.Errors.NONE;
import static org.apache.kafka.common.protocol.Errors.UNKNOWN_MEMBER_ID;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.kafka.RawClient;
import io.quorate.kafka.oracle.Groups.Member;
import io.quorate.live.Await;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.jspecify.annotations.Nullable;

/** Members of KIP-848 get their partitions, commit, hand partitions over and leave. */
final class ConsumerGroups implements Story {
    @Override
    public void play(Trial trial) {
        new Sequence(trial).play();
    }

    private static final class Sequence {
        private final Trial trial;
        private final Twin client;
        private final Groups groups;

        Sequence(Trial trial) {
            this.trial = trial;
            this.client = trial.connect();
            this.groups = new Groups(trial, client);
        }

        void play() {
            // Quorate's first assignment takes half a second, so most sequences have no members.
            if (trial.turn(4) != 0) {
                beatByMistake(side -> new Member("nobody", null, 1));
                joinByMistake();
                joinByMistake();
                return;
            }
            groups.anchor();
            var first = new Client("a", trial.oneIn(2) ? "static" : null, trial.oneIn(3));
            first.settleWith(4);
            disturb(first::member);
            var second = new Client("b", null, false);
            second.subscribe(Names.ORDERS_AND_ODD);
            second.beat();
            first.settleWith(2);
            second.settleWith(2);
            groups.describeAsConsumers();
            second.leave(-1);
            first.settleWith(4);
            disturb(trial.oneIn(4) ? second::member : first::member);
            first.leave(first.instance != null && trial.oneIn(2) ? -2 : -1);
            trial.shuffle(
                    groups::describe, groups::describeAsConsumers, groups::list, groups::deleteOffsets, groups::delete);
            joinByMistake();
        }

        private void disturb(Function<Side, Member> member) {
            trial.shuffle(
                    () -> groups.commit(groups.group(), member, trial.oneOf(9, 10)),
                    () -> groups.commit(groups.group(), mistaken(member), trial.oneIn(4) ? 8 : trial.oneOf(9, 10)),
                    () -> groups.fetchOffsets(groups.group(), mistaken(member)),
                    groups::describe,
                    groups::describeAsConsumers,
                    groups::list,
                    trial.<Runnable>oneOf(groups::delete, groups::deleteOffsets));
            beatByMistake(member);
        }

        private Function<Side, Member> mistaken(Function<Side, Member> member) {
            return member.andThen(trial.<UnaryOperator<Member>>oneOf(
                    right -> right,
                    right -> Member.NONE,
                    right -> new Member("nobody", null, right.generation()),
                    right -> new Member(right.id(), right.instance(), right.generation() + 1)));
        }

        private ConsumerGroupHeartbeatRequestData joinOf(String id) {
            return new ConsumerGroupHeartbeatRequestData()
                    .setGroupId(groups.group())
                    .setMemberId(id)
                    .setRebalanceTimeoutMs(300_000)
                    .setSubscribedTopicNames(List.of("orders"))
                    .setTopicPartitions(List.of());
        }

        private void joinByMistake() {
            ConsumerGroupHeartbeatRequestData request = joinOf("mistaken");
            int version = trial.version(CONSUMER_GROUP_HEARTBEAT);
            trial.<Runnable>oneOf(
                            () -> request.setGroupId(""),
                            () -> request.setMemberEpoch(-3),
                            () -> request.setMemberEpoch(-2),
                            () -> request.setMemberEpoch(-1),
                            () -> request.setMemberId("").setMemberEpoch(version == 0 ? 1 : 0),
                            () -> request.setRebalanceTimeoutMs(-1),
                            () -> request.setSubscribedTopicNames(null),
                            () -> request.setTopicPartitions(null),
                            () -> request.setInstanceId(""),
                            () -> request.setRackId(""),
                            () -> request.setServerAssignor(trial.oneOf("", "sticky")),
                            () -> request.setSubscribedTopicNames(null)
                                    .setSubscribedTopicRegex(version == 0 ? null : "("))
                    .run();
            client.ask(version, request, ConsumerGroupHeartbeatResponseData.class);
        }

        private void beatByMistake(Function<Side, Member> member) {
            boolean unknown = trial.oneIn(2);
            client.ask(
                    trial.version(CONSUMER_GROUP_HEARTBEAT),
                    side -> new ConsumerGroupHeartbeatRequestData()
                            .setGroupId(groups.group())
                            .setMemberId(unknown ? "nobody" : member.apply(side).id())
                            .setMemberEpoch(member.apply(side).generation() + 100),
                    ConsumerGroupHeartbeatResponseData.class);
        }

        /** The two sides take different steps to an assignment. So each is followed by itself, and the results are compared. */
        private final class Client {
            private final String id;
            private final @Nullable String instance;
            private final int version;
            private final Answers<ConsumerGroupHeartbeatRequestData> next;

            Client(String id, @Nullable String instance, boolean byPattern) {
                this.id = id;
                this.instance = instance;
                this.version = byPattern ? 1 : trial.version(CONSUMER_GROUP_HEARTBEAT);
                var join = joinOf(id)
                        .setInstanceId(instance)
                        .setServerAssignor("range")
                        .setRackId(trial.oneOf(null, "a"));
                if (byPattern) {
                    join.setSubscribedTopicNames(List.of()).setSubscribedTopicRegex("ord.*");
                }
                this.next = new Answers<>(join, join.duplicate());
            }

            Member member(Side side) {
                return new Member(id, instance, next.of(side).memberEpoch());
            }

            void subscribe(List<String> topics) {
                client.onEachSide((side, connection) -> next.of(side).setSubscribedTopicNames(topics));
            }

            void beat() {
                client.onEachSide(this::beat);
            }

            /** Returns whether the answer has brought nothing new. */
            private boolean beat(Side side, RawClient connection) {
                ConsumerGroupHeartbeatRequestData request = next.of(side);
                ConsumerGroupHeartbeatRequestData before = request.duplicate();
                var answer = connection.call(request, version, ConsumerGroupHeartbeatResponseData.class);
                assertEquals(0, answer.errorCode(), answer::toString);
                request.setMemberEpoch(answer.memberEpoch());
                if (answer.assignment() != null) {
                    request.setTopicPartitions(answer.assignment().topicPartitions().stream()
                            .map(topic -> new ConsumerGroupHeartbeatRequestData.TopicPartitions()
                                    .setTopicId(topic.topicId())
                                    .setPartitions(
                                            topic.partitions().stream().sorted().toList()))
                            .toList());
                }
                return request.equals(before);
            }

            void settleWith(int partitions) {
                client.onEachSide((side, connection) -> Await.until(
                        id + " has " + partitions + " partitions",
                        Await.HANG,
                        () -> beat(side, connection)
                                && next.of(side).topicPartitions().stream()
                                                .mapToInt(topic ->
                                                        topic.partitions().size())
                                                .sum()
                                        == partitions));
                client.askAbout(version, next::of, ConsumerGroupHeartbeatResponseData.class, answer -> {
                    if (answer.assignment() != null) {
                        answer.assignment().topicPartitions().forEach(topic -> Collections.sort(topic.partitions()));
                    }
                });
            }

            void leave(int epoch) {
                client.ask(
                        version,
                        new ConsumerGroupHeartbeatRequestData()
                                .setGroupId(groups.group())
                                .setMemberId(id)
                                .setInstanceId(instance)
                                .setMemberEpoch(epoch),
                        ConsumerGroupHeartbeatResponseData.class);
            }
        }
    }

    @Override
    public Set<String> opaque() {
        return Set.of(
                "ConsumerGroupHeartbeat memberEpoch",
                "ConsumerGroupDescribe groups.groupEpoch",
                "ConsumerGroupDescribe groups.assignmentEpoch",
                "ConsumerGroupDescribe groups.members.memberEpoch");
    }

    @Override
    public List<Accepted> accepted() {
        return List.of(
                Accepted.answer(
                        "an assignment of KIP-848",
                        d -> d.is("Reconciling", "Stable")
                                && d.earlier().toString().contains("memberEpoch=-2")),
                Accepted.answer(
                        "an assignment of KIP-848",
                        d -> d.api().startsWith("ConsumerGroup")
                                && d.field().endsWith("topicPartitions.partitions")
                                && d.kafka().length() == d.quorate().length()),
                Accepted.effect(
                        "OffsetCommit below version 9 from a member of KIP-848",
                        d -> d.isErrorOf("OffsetCommit")
                                && d.version() < 9
                                && d.kafka().equals("UNSUPPORTED_VERSION")),
                Accepted.answer(
                        "a subscription to a name that no topic can have",
                        d -> d.at("ConsumerGroupDescribe groups.members.subscribedTopicNames")
                                && d.is(
                                        Names.ORDERS_AND_ODD.stream().sorted().toList(),
                                        Names.ORDERS_AND_ODD.stream()
                                                .filter(Names::isPossible)
                                                .sorted()
                                                .toList())),
                Accepted.answer("sessions of KIP-848", d -> d.at("ConsumerGroupHeartbeat heartbeatIntervalMs")),
                Accepted.answer(
                        "an assignment of KIP-848",
                        d -> d.at("ConsumerGroupHeartbeat assignment")
                                && d.kafka().equals("null")),
                Accepted.answer(
                        "DescribeGroups of a group of KIP-848",
                        d -> d.api().equals("DescribeGroups")
                                && d.keys().stream().anyMatch(key -> key.contains("-consumergroups-"))
                                && (!d.isError() || d.is(GROUP_ID_NOT_FOUND, NONE))),
                Accepted.answer(
                        "an unknown member of KIP-848 that leaves",
                        d -> d.request() instanceof ConsumerGroupHeartbeatRequestData beat
                                && beat.memberEpoch() == -1
                                && (d.is(GROUP_ID_NOT_FOUND, NONE) || d.is(UNKNOWN_MEMBER_ID, NONE))),
                Accepted.answer(
                        "a KIP-848 heartbeat for a missing group",
                        d -> d.isErrorOf("ConsumerGroupHeartbeat") && d.is(GROUP_ID_NOT_FOUND, UNKNOWN_MEMBER_ID)),
                Accepted.answer(
                        "no regular expression in ConsumerGroupDescribe; no aborted transactions in a fetch",
                        d -> d.at("ConsumerGroupDescribe groups.members.subscribedTopicRegex") && d.is("", "null")),
                Accepted.effect(
                        "a KIP-848 heartbeat with an empty rack or instance id, a join without a list of partitions, or a static leave without an instance id",
                        d -> d.request() instanceof ConsumerGroupHeartbeatRequestData beat
                                && beat.memberId().equals("mistaken")
                                && ("".equals(beat.rackId())
                                        || "".equals(beat.instanceId())
                                        || beat.topicPartitions() == null
                                        || beat.memberEpoch() == -2)
                                && d.is(INVALID_REQUEST, NONE)));
    }
}

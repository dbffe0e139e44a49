/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.oracle;

import static org.apache.kafka.common.message.ApiMessageType.HEARTBEAT;
import static org.apache.kafka.common.message.ApiMessageType.JOIN_GROUP;
import static org.apache.kafka.common.message.ApiMessageType.LEAVE_GROUP;
import static org.apache.kafka.common.message.ApiMessageType.OFFSET_COMMIT;
import static org.apache.kafka.common.message.ApiMessageType.SYNC_GROUP;
import static org.apache.kafka.common.protocol.Errors.FENCED_INSTANCE_ID;
import static org.apache.kafka.common.protocol.Errors.INCONSISTENT_GROUP_PROTOCOL;
import static org.apache.kafka.common.protocol.Errors.INVALID_SESSION_TIMEOUT;
import static org.apache.kafka.common.protocol.Errors.MEMBER_ID_REQUIRED;
import static org.apache.kafka.common.protocol.Errors.UNKNOWN_MEMBER_ID;

import io.quorate.kafka.oracle.Groups.Member;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.utils.Utils;

/** Members of the classic protocol join, get their shares, commit and leave. */
final class ClassicGroups implements Story {
    private static final byte[] SUBSCRIPTION =
            Utils.toArray(ConsumerProtocol.serializeSubscription(new Subscription(List.of("orders"))));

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
            if (trial.turn(3) != 0) {
                disturb(side -> new Member("nobody", null, 1));
                return;
            }
            groups.anchor();
            String instance = trial.oneIn(2) ? "first" : null;
            Function<Side, Member> first =
                    join(client, side -> new Member("", instance, -1)).get();
            if (trial.oneIn(2)) {
                disturb(first);
            }
            sync(client, first, List.of(first));
            disturb(first);
            Function<Side, Member> stays = instance != null && trial.oneIn(2) ? replace(first) : share(first);
            groups.describe();
            disturb(trial.oneOf(List.of(first, stays)));
            leave(groups.group(), stays);
            trial.shuffle(groups::describe, groups::list, groups::deleteOffsets, groups::fetchOffsets, groups::delete);
        }

        /** A new process of a static member takes its place. */
        private Function<Side, Member> replace(Function<Side, Member> first) {
            Member newcomer = new Member("", first.apply(trial.kafka).instance(), -1);
            // Older versions keep the heir from assigning with the id of a leader that does not exist.
            var joined = client.askAbout(
                    Math.max(5, trial.version(JOIN_GROUP)),
                    side -> joinOf(newcomer),
                    JoinGroupResponseData.class,
                    answer -> answer.setLeader(answer.leader().equals(answer.memberId()) ? "itself" : "another"));
            Function<Side, Member> heir = side -> new Member(
                    joined.of(side).memberId(),
                    newcomer.instance(),
                    joined.of(side).generationId());
            sync(client, heir, List.of());
            return heir;
        }

        /** A second member joins, and leaves again. */
        private Function<Side, Member> share(Function<Side, Member> first) {
            Twin other = trial.connect();
            Supplier<Function<Side, Member>> joining = join(other, side -> Member.NONE);
            client.askUntil(
                    4,
                    side -> heartbeatOf(groups.group(), first.apply(side), 4),
                    HeartbeatResponseData.class,
                    answer -> answer.errorCode() != 0);
            groups.commit(groups.group(), first, trial.version(OFFSET_COMMIT));
            groups.describe();
            Function<Side, Member> leader = join(client, first).get();
            Function<Side, Member> second = joining.get();
            sync(client, leader, List.of(leader, second));
            sync(other, second, List.of());
            groups.describe();
            leave(groups.group(), second);
            heartbeat(groups.group(), leader);
            Function<Side, Member> alone = join(client, leader).get();
            sync(client, alone, List.of(alone));
            return alone;
        }

        /** Sends the request. The result waits for the answer. */
        private Supplier<Function<Side, Member>> join(Twin connection, Function<Side, Member> member) {
            Member any = member.apply(trial.kafka);
            int version = Math.max(any.instance() == null ? 0 : 5, trial.version(JOIN_GROUP));
            connection.send(version, side -> joinOf(member.apply(side)));
            if (any.id().isEmpty() && any.instance() == null && version >= 4) {
                var named = connection.receive(JoinGroupResponseData.class);
                connection.send(
                        version, side -> joinOf(new Member(named.of(side).memberId(), null, -1)));
            }
            return () -> {
                var joined = connection.receive(JoinGroupResponseData.class);
                return side -> new Member(
                        joined.of(side).memberId(),
                        any.instance(),
                        joined.of(side).generationId());
            };
        }

        private JoinGroupRequestData joinOf(Member member) {
            var request = new JoinGroupRequestData()
                    .setGroupId(groups.group())
                    .setMemberId(member.id())
                    .setGroupInstanceId(member.instance())
                    .setSessionTimeoutMs(300_000)
                    .setRebalanceTimeoutMs(300_000)
                    .setProtocolType("consumer");
            request.protocols()
                    .add(new JoinGroupRequestProtocol().setName("range").setMetadata(SUBSCRIPTION));
            return request;
        }

        private void sync(Twin connection, Function<Side, Member> member, List<Function<Side, Member>> shares) {
            int version = trial.version(SYNC_GROUP);
            connection.ask(
                    version,
                    side -> syncOf(groups.group(), member.apply(side), version)
                            .setAssignments(IntStream.range(0, shares.size())
                                    .mapToObj(at -> new SyncGroupRequestAssignment()
                                            .setMemberId(
                                                    shares.get(at).apply(side).id())
                                            .setAssignment(Utils.toArray(ConsumerProtocol.serializeAssignment(
                                                    new Assignment(List.of(new TopicPartition("orders", at)))))))
                                    .toList()),
                    SyncGroupResponseData.class);
        }

        private static SyncGroupRequestData syncOf(String group, Member member, int version) {
            return new SyncGroupRequestData()
                    .setGroupId(group)
                    .setMemberId(member.id())
                    .setGroupInstanceId(version >= 3 ? member.instance() : null)
                    .setGenerationId(member.generation())
                    .setProtocolType("consumer")
                    .setProtocolName("range");
        }

        private void heartbeat(String group, Function<Side, Member> member) {
            int version = trial.version(HEARTBEAT);
            client.ask(version, side -> heartbeatOf(group, member.apply(side), version), HeartbeatResponseData.class);
        }

        private static HeartbeatRequestData heartbeatOf(String group, Member member, int version) {
            return new HeartbeatRequestData()
                    .setGroupId(group)
                    .setMemberId(member.id())
                    .setGroupInstanceId(version >= 3 ? member.instance() : null)
                    .setGenerationId(member.generation());
        }

        private void leave(String group, Function<Side, Member> member) {
            int version = trial.version(LEAVE_GROUP);
            client.ask(
                    version,
                    side -> {
                        var request = new LeaveGroupRequestData().setGroupId(group);
                        Member leaving = member.apply(side);
                        return version < 3
                                ? request.setMemberId(leaving.id())
                                : request.setMembers(List.of(new MemberIdentity()
                                        .setMemberId(leaving.id())
                                        .setGroupInstanceId(leaving.instance())));
                    },
                    LeaveGroupResponseData.class);
        }

        /** Sends requests that change no membership, many of them with a mistake. */
        private void disturb(Function<Side, Member> member) {
            trial.shuffle(
                    () -> heartbeat(groups.name(), mistaken(member)),
                    () -> heartbeat(groups.name(), mistaken(member)),
                    () -> groups.commit(groups.group(), mistaken(member), trial.version(OFFSET_COMMIT)),
                    () -> groups.fetchOffsets(groups.group(), mistaken(member)),
                    () -> leave(groups.name(), side -> new Member("nobody", null, 0)),
                    () -> syncByMistake(member),
                    this::joinByMistake,
                    trial.<Runnable>oneOf(groups::describe, groups::describeAsConsumers, groups::list),
                    trial.<Runnable>oneOf(groups::delete, groups::deleteOffsets));
        }

        private Function<Side, Member> mistaken(Function<Side, Member> member) {
            return member.andThen(trial.<UnaryOperator<Member>>oneOf(
                    right -> right,
                    right -> right,
                    right -> right,
                    right -> Member.NONE,
                    right -> new Member("nobody", right.instance(), right.generation()),
                    right -> new Member(right.id(), "other", right.generation()),
                    right -> new Member(right.id(), right.instance(), right.generation() + 1),
                    right -> new Member(right.id(), right.instance(), -1)));
        }

        private void syncByMistake(Function<Side, Member> member) {
            int version = trial.version(SYNC_GROUP);
            String group = groups.name();
            Consumer<SyncGroupRequestData> mistake = trial.<Consumer<SyncGroupRequestData>>oneOf(
                    request -> request.setGenerationId(99),
                    request -> request.setMemberId(""),
                    request ->
                            request.setProtocolName("other").setGenerationId(version < 5 ? -1 : request.generationId()),
                    request -> request.setProtocolType(null).setGenerationId(version < 5 ? 0 : 99));
            client.ask(
                    version,
                    side -> {
                        SyncGroupRequestData request = syncOf(group, member.apply(side), version);
                        mistake.accept(request);
                        return request;
                    },
                    SyncGroupResponseData.class);
        }

        /** The member id is unknown, so no side lets it in. */
        private void joinByMistake() {
            JoinGroupRequestData request =
                    joinOf(new Member("nobody", null, -1)).setGroupId(groups.name());
            trial.<Runnable>oneOf(
                            () -> {},
                            () -> request.setSessionTimeoutMs(trial.oneOf(-1, 0, 999, 5_999, 1_800_001)),
                            () -> request.setSessionTimeoutMs(trial.oneOf(0, Integer.MAX_VALUE))
                                    .setMemberId(""),
                            () -> request.setProtocolType("").setMemberId(""),
                            () -> request.setMemberId("").protocols().clear(),
                            () -> request.setProtocolType("connect"))
                    .run();
            // From version 4 on, Quorate hands out an id before it checks the rest. That ends the sequence.
            int version = trial.version(JOIN_GROUP);
            client.ask(
                    request.memberId().isEmpty() && !trial.oneIn(4) ? version % 4 : version,
                    request,
                    JoinGroupResponseData.class);
        }
    }

    @Override
    public Set<String> opaque() {
        return Set.of("JoinGroup generationId");
    }

    @Override
    public List<Accepted> accepted() {
        return List.of(
                Accepted.answer(
                        "a wrong SyncGroup without a protocol type",
                        d -> d.request() instanceof SyncGroupRequestData sync
                                && sync.protocolType() == null
                                && d.kafka().equals("INCONSISTENT_GROUP_PROTOCOL")
                                && !d.quorate().equals("NONE")),
                Accepted.effect(
                        "a JoinGroup without a known member id, and with a wrong protocol or session",
                        d -> d.is(INCONSISTENT_GROUP_PROTOCOL, MEMBER_ID_REQUIRED)
                                || d.is(INVALID_SESSION_TIMEOUT, MEMBER_ID_REQUIRED)),
                Accepted.answer(
                        "DescribeGroups during a rebalance",
                        d -> d.at(
                                        "DescribeGroups groups.protocolData",
                                        "DescribeGroups groups.members.memberMetadata",
                                        "DescribeGroups groups.members.memberAssignment")
                                && d.kafka().isEmpty()),
                Accepted.answer(
                        "a JoinGroup without a known member id, and with a wrong protocol or session",
                        d -> d.isErrorOf("JoinGroup")
                                && (d.is(INCONSISTENT_GROUP_PROTOCOL, UNKNOWN_MEMBER_ID)
                                        || d.is(INVALID_SESSION_TIMEOUT, UNKNOWN_MEMBER_ID))),
                Accepted.answer(
                        "a known instance id without a member id or generation",
                        d -> d.isErrorOf("SyncGroup", "Heartbeat", "OffsetCommit")
                                && d.is(FENCED_INSTANCE_ID, UNKNOWN_MEMBER_ID)
                                && d.request().toString().matches(".*(memberId=''|MemberEpoch=-1).*")),
                // Only members of KIP-848 name themselves in this request.
                Accepted.answer(
                        "OffsetFetch that names an unknown member of a classic group",
                        d -> d.isErrorOf("OffsetFetch")
                                && d.kafka().equals("NONE")
                                && d.request().toString().contains("memberId='nobody'")));
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.testkit.TestCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroupMember;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("kafka")
@DisplayName("The APIs of classic groups")
class ClassicGroupApisTest {
    private static final byte[] METADATA = {1, 2, 3};
    private static final byte[] ASSIGNMENT = {4, 5};

    private static TestCluster cluster;
    private static RawClient client;

    /** The static leader of the stable group "workers", which no test changes. */
    private static JoinGroupResponseData worker;

    @BeforeAll
    static void start() {
        cluster = TestCluster.start(1);
        client = new RawClient(cluster.kafkaAddress());
        worker = stable("workers");
    }

    @AfterAll
    static void stop() {
        client.close();
        cluster.close();
    }

    private static JoinGroupRequestData joinOf(String group) {
        JoinGroupRequestData join = new JoinGroupRequestData()
                .setGroupId(group)
                .setSessionTimeoutMs(600_000)
                .setProtocolType("connect");
        join.protocols()
                .add(new JoinGroupRequestData.JoinGroupRequestProtocol()
                        .setName("sessioned")
                        .setMetadata(METADATA));
        return join;
    }

    private static JoinGroupResponseData join(JoinGroupRequestData request, int version) {
        return client.call(request, version, JoinGroupResponseData.class);
    }

    private static SyncGroupRequestData syncOf(String group, JoinGroupResponseData joined) {
        return new SyncGroupRequestData()
                .setGroupId(group)
                .setMemberId(joined.memberId())
                .setGenerationId(joined.generationId())
                .setAssignments(List.of(new SyncGroupRequestData.SyncGroupRequestAssignment()
                        .setMemberId(joined.memberId())
                        .setAssignment(ASSIGNMENT)));
    }

    private static SyncGroupResponseData sync(SyncGroupRequestData request, int version) {
        return client.call(request, version, SyncGroupResponseData.class);
    }

    private static JoinGroupResponseData stable(String group) {
        JoinGroupResponseData joined = join(joinOf(group).setGroupInstanceId("pod"), 9);
        assertError(Errors.NONE, joined.errorCode());
        assertError(Errors.NONE, sync(syncOf(group, joined), 5).errorCode());
        return joined;
    }

    private static short heartbeat(String group, String member, int generation, int version) {
        HeartbeatRequestData request =
                new HeartbeatRequestData().setGroupId(group).setMemberId(member).setGenerationId(generation);
        return client.call(request, version, HeartbeatResponseData.class).errorCode();
    }

    private static void assertError(Errors expected, short code) {
        assertEquals(expected, Errors.forCode(code));
    }

    @Test
    @DisplayName("let a member join, sync and leave in every version, and ask for an id first from version 4 on")
    void membership() {
        int[] versions = client.versionsOf(ApiMessageType.JOIN_GROUP);
        assertArrayEquals(IntStream.rangeClosed(0, 9).toArray(), versions);
        List<RawClient> members = new ArrayList<>();
        for (int version : versions) {
            JoinGroupRequestData request = joinOf("version " + version);
            if (version >= 4) {
                JoinGroupResponseData first = join(request, version);
                assertError(Errors.MEMBER_ID_REQUIRED, first.errorCode());
                request.setMemberId(first.memberId());
            }
            members.add(new RawClient(cluster.kafkaAddress()));
            members.get(version).send(request, version);
        }

        for (int version : versions) {
            String group = "version " + version;
            JoinGroupResponseData joined;
            try (RawClient member = members.get(version)) {
                joined = member.receive(JoinGroupResponseData.class);
            }
            assertEquals(joined.memberId(), joined.leader());
            assertEquals("sessioned", joined.protocolName());
            assertArrayEquals(METADATA, joined.members().get(0).metadata());
            assertArrayEquals(
                    ASSIGNMENT, sync(syncOf(group, joined), version % 6).assignment());
            assertError(Errors.NONE, heartbeat(group, joined.memberId(), joined.generationId(), version % 5));

            LeaveGroupRequestData leave = new LeaveGroupRequestData().setGroupId(group);
            if (version % 6 < 3) {
                leave.setMemberId(joined.memberId());
            } else {
                leave.setMembers(List.of(new MemberIdentity().setMemberId(joined.memberId())));
            }
            assertError(Errors.NONE, errorOf(client.call(leave, version % 6, LeaveGroupResponseData.class)));
            assertError(
                    Errors.UNKNOWN_MEMBER_ID, errorOf(client.call(leave, version % 6, LeaveGroupResponseData.class)));
            assertError(
                    Errors.UNKNOWN_MEMBER_ID,
                    sync(syncOf(group, joined), version % 6).errorCode());
        }
    }

    private static short errorOf(LeaveGroupResponseData response) {
        return response.members().isEmpty()
                ? response.errorCode()
                : response.members().get(0).errorCode();
    }

    @Test
    @DisplayName("refuse a wrong join in every version, with the error that names the flaw")
    void wrongJoins() {
        for (int version : client.versionsOf(ApiMessageType.JOIN_GROUP)) {
            JoinGroupRequestData known = joinOf("workers").setMemberId(worker.memberId());
            assertError(Errors.INVALID_GROUP_ID, join(joinOf(""), version).errorCode());
            assertError(
                    Errors.UNKNOWN_MEMBER_ID,
                    join(joinOf("workers").setMemberId("made up"), version).errorCode());
            assertError(
                    Errors.INVALID_SESSION_TIMEOUT,
                    join(known.duplicate().setSessionTimeoutMs(999), version).errorCode());
            assertError(
                    Errors.INCONSISTENT_GROUP_PROTOCOL,
                    join(known.duplicate().setProtocolType(""), version).errorCode());
        }
        assertError(
                Errors.INCONSISTENT_GROUP_PROTOCOL,
                join(joinOf("workers").setProtocolType("consumer"), 3).errorCode());
        assertError(
                Errors.INCONSISTENT_GROUP_PROTOCOL,
                sync(syncOf("workers", worker).setProtocolName("other"), 5).errorCode());
        assertError(Errors.ILLEGAL_GENERATION, heartbeat("workers", worker.memberId(), worker.generationId() - 1, 4));
    }

    @Test
    @DisplayName("keep the heir of a static leader from assigning, and fence its predecessor")
    void staticLeader() {
        JoinGroupResponseData first = stable("static");

        JoinGroupResponseData old = join(joinOf("static").setGroupInstanceId("pod"), 5);
        JoinGroupResponseData newest = join(joinOf("static").setGroupInstanceId("pod"), 9);

        assertTrue(!old.leader().equals(old.memberId()) && old.members().isEmpty());
        assertTrue(newest.leader().equals(newest.memberId()) && newest.skipAssignment());
        assertEquals(first.generationId(), newest.generationId());
        assertError(
                Errors.FENCED_INSTANCE_ID,
                sync(syncOf("static", first).setGroupInstanceId("pod"), 5).errorCode());
    }

    @Test
    @DisplayName("describe a group once however often it is named, and an unknown one as dead, in every version")
    void describe() {
        for (int version : client.versionsOf(ApiMessageType.DESCRIBE_GROUPS)) {
            DescribeGroupsRequestData request = new DescribeGroupsRequestData()
                    .setGroups(List.of("workers", "unknown", "workers"))
                    .setIncludeAuthorizedOperations(version >= 3);

            List<DescribedGroup> groups = client.call(request, version, DescribeGroupsResponseData.class)
                    .groups();

            assertEquals(
                    List.of("Stable connect sessioned", "Dead  "),
                    groups.stream()
                            .map(group -> group.groupState() + " " + group.protocolType() + " " + group.protocolData())
                            .toList());
            assertError(
                    version < 6 ? Errors.NONE : Errors.GROUP_ID_NOT_FOUND,
                    groups.get(1).errorCode());
            assertEquals(
                    version < 3 ? Integer.MIN_VALUE : 0b1101_0100_1000,
                    groups.get(0).authorizedOperations());
            DescribedGroupMember member = groups.get(0).members().get(0);
            assertEquals("raw /127.0.0.1", member.clientId() + " " + member.clientHost());
            assertEquals(version < 4 ? null : "pod", member.groupInstanceId());
            assertArrayEquals(METADATA, member.memberMetadata());
            assertArrayEquals(ASSIGNMENT, member.memberAssignment());
        }
    }

    @Test
    @DisplayName("describe more groups in one request than the node serves at once")
    void describeMany() {
        List<String> names =
                IntStream.range(0, 2_000).mapToObj(number -> "many-" + number).toList();

        List<DescribedGroup> groups = client.call(
                        new DescribeGroupsRequestData().setGroups(names), 5, DescribeGroupsResponseData.class)
                .groups();

        assertEquals(
                names,
                groups.stream()
                        .filter(group -> group.errorCode() == 0)
                        .map(DescribedGroup::groupId)
                        .toList());
    }

    private static boolean listsWorkers(ListGroupsRequestData request, int version) {
        ListGroupsResponseData response = client.call(request, version, ListGroupsResponseData.class);
        assertError(Errors.NONE, response.errorCode());
        return response.groups().stream()
                .anyMatch(group -> group.groupId().equals("workers")
                        && group.protocolType().equals("connect"));
    }

    @Test
    @DisplayName("list groups in every version, and filter them by state and type")
    void list() {
        for (int version : client.versionsOf(ApiMessageType.LIST_GROUPS)) {
            assertTrue(listsWorkers(new ListGroupsRequestData(), version));
        }

        assertEquals(
                List.of(true, false, true, false),
                List.of(
                        listsWorkers(new ListGroupsRequestData().setStatesFilter(List.of("STABLE")), 4),
                        listsWorkers(new ListGroupsRequestData().setStatesFilter(List.of("Empty")), 4),
                        listsWorkers(new ListGroupsRequestData().setTypesFilter(List.of("Classic")), 5),
                        listsWorkers(new ListGroupsRequestData().setTypesFilter(List.of("Consumer")), 5)));
    }

    @Test
    @DisplayName("delete no group with members, in every version")
    void delete() {
        for (int version : client.versionsOf(ApiMessageType.DELETE_GROUPS)) {
            DeleteGroupsRequestData request =
                    new DeleteGroupsRequestData().setGroupsNames(List.of("workers", "unknown", ""));

            assertEquals(
                    List.of(Errors.NON_EMPTY_GROUP, Errors.GROUP_ID_NOT_FOUND, Errors.INVALID_GROUP_ID),
                    client.call(request, version, DeleteGroupsResponseData.class).results().stream()
                            .map(result -> Errors.forCode(result.errorCode()))
                            .toList());
        }
    }
}

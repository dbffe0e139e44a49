/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.door.access;

import static io.quorate.node.cluster.security.Operation.ALTER;
import static io.quorate.node.cluster.security.Operation.CREATE;
import static io.quorate.node.cluster.security.Operation.DELETE;
import static io.quorate.node.cluster.security.Operation.DESCRIBE;
import static io.quorate.node.cluster.security.Operation.READ;
import static io.quorate.node.cluster.security.Operation.WRITE;
import static io.quorate.node.door.access.MethodRule.Audience.EVERYBODY;
import static io.quorate.node.door.access.MethodRule.Audience.USERS_DURING_OUTAGE;
import static io.quorate.node.door.access.MethodRule.anyUser;
import static io.quorate.node.door.access.MethodRule.byPermits;
import static io.quorate.node.door.access.MethodRule.needs;
import static io.quorate.node.door.access.MethodRule.needsAll;
import static io.quorate.node.door.access.Right.ALTER_CLUSTER;
import static io.quorate.node.door.access.Right.DESCRIBE_CLUSTER;
import static io.quorate.node.door.access.Right.group;
import static io.quorate.node.door.access.Right.topic;

import io.grpc.MethodDescriptor;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.quorate.node.cluster.security.Operation;
import io.quorate.node.door.login.Login;
import io.quorate.v1.AlterTopicRequest;
import io.quorate.v1.ChangeClusterRequest;
import io.quorate.v1.ClusterServiceGrpc;
import io.quorate.v1.CommitRequest;
import io.quorate.v1.CreateTokenRequest;
import io.quorate.v1.GetOffsetsRequest;
import io.quorate.v1.GroupServiceGrpc;
import io.quorate.v1.JoinRequest;
import io.quorate.v1.LogServiceGrpc;
import io.quorate.v1.MemberHello;
import io.quorate.v1.OffsetCommit;
import io.quorate.v1.ResetRequest;
import io.quorate.v1.ResetTarget;
import io.quorate.v1.SecurityServiceGrpc;
import io.quorate.v1.SetPasswordRequest;
import io.quorate.v1.TopicServiceGrpc;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/**
 * The rule of every method that clients can call (docs/guides/security.md). A node does not start if a method has none.
 * The switches have no default, so a new case of a request does not compile without a rule.
 */
final class MethodRules {
    private static final List<MethodRule<?, ?>> ALL = Stream.of(
                    log(), topics(), groups(), cluster(), security(), standard())
            .flatMap(List::stream)
            .toList();

    private MethodRules() {}

    @SuppressWarnings("unchecked") // Methods with the same name have the same messages.
    static <Q, P> MethodRule<Q, P> of(MethodDescriptor<Q, P> method) {
        String name = method.getFullMethodName();
        return (MethodRule<Q, P>) ALL.stream()
                .filter(rule -> rule.method().getFullMethodName().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException(name + " has no access rule; add one to MethodRules"));
    }

    private static List<MethodRule<?, ?>> log() {
        return List.of(
                needs(LogServiceGrpc.getAppendMethod(), request -> topic(WRITE, request.getTopic())),
                needs(LogServiceGrpc.getReadMethod(), request -> topic(READ, request.getTopic())),
                needs(LogServiceGrpc.getGetTailMethod(), request -> topic(DESCRIBE, request.getTopic())),
                needs(LogServiceGrpc.getFindOffsetMethod(), request -> topic(DESCRIBE, request.getTopic())),
                needs(LogServiceGrpc.getTrimMethod(), request -> topic(DELETE, request.getTopic()))
                        .withAudit(),
                byPermits(LogServiceGrpc.getAppendSessionMethod()),
                byPermits(LogServiceGrpc.getMultiAppendMethod()),
                byPermits(LogServiceGrpc.getMultiReadMethod()));
    }

    private static List<MethodRule<?, ?>> topics() {
        return List.of(
                anyUser(TopicServiceGrpc.getListTopicsMethod()).showing(VisibleParts::ofTopics),
                needs(TopicServiceGrpc.getDescribeTopicMethod(), request -> topic(DESCRIBE, request.getTopic())),
                needs(TopicServiceGrpc.getCreateTopicMethod(), request -> topic(CREATE, request.getTopic()))
                        .withAudit(),
                needsAll(TopicServiceGrpc.getAlterTopicMethod(), (request, caller) -> toAlter(request))
                        .withAudit(),
                needs(TopicServiceGrpc.getDeleteTopicMethod(), request -> topic(DELETE, request.getTopic()))
                        .withAudit());
    }

    /** A retention limit deletes records. */
    private static List<Right> toAlter(AlterTopicRequest request) {
        Right alter = topic(ALTER, request.getTopic());
        return request.getConfig().hasRetentionMs() || request.getConfig().hasRetentionBytes()
                ? List.of(alter, topic(DELETE, request.getTopic()))
                : List.of(alter);
    }

    private static List<MethodRule<?, ?>> groups() {
        return List.of(
                anyUser(GroupServiceGrpc.getListGroupsMethod()).showing(VisibleParts::ofGroups),
                needs(GroupServiceGrpc.getFindCoordinatorMethod(), request -> group(DESCRIBE, request.getGroup())),
                needs(GroupServiceGrpc.getDescribeGroupMethod(), request -> group(DESCRIBE, request.getGroup()))
                        .showing(VisibleParts::ofGroup),
                needsAll(GroupServiceGrpc.getGetOffsetsMethod(), (request, caller) -> toGetOffsets(request))
                        .showing(VisibleParts::ofOffsets),
                needsAll(GroupServiceGrpc.getJoinMethod(), (request, caller) -> toJoin(request)),
                needsAll(GroupServiceGrpc.getCommitMethod(), (request, caller) -> toCommit(request)),
                needs(GroupServiceGrpc.getLeaveMethod(), request -> group(READ, request.getGroup())),
                needsAll(GroupServiceGrpc.getResetMethod(), (request, caller) -> toReset(request))
                        .showing(VisibleParts::ofReset)
                        .withAuditUnless(ResetRequest::getDryRun),
                needsAll(
                                GroupServiceGrpc.getDeleteOffsetsMethod(),
                                (request, caller) -> withTopics(
                                        group(DELETE, request.getGroup()), DESCRIBE, request.getTopicsList().stream()))
                        .withAudit(),
                needs(GroupServiceGrpc.getDeleteGroupMethod(), request -> group(DELETE, request.getGroup()))
                        .withAudit());
    }

    private static List<Right> toGetOffsets(GetOffsetsRequest request) {
        return withTopics(group(DESCRIBE, request.getGroup()), DESCRIBE, request.getTopicsList().stream());
    }

    private static List<Right> toJoin(JoinRequest request) {
        MemberHello hello = request.getHello();
        return switch (request.getRequestCase()) {
            case HELLO -> withTopics(group(READ, hello.getGroup()), READ, hello.getTopicsList().stream());
            // The stream keeps needing the rights of its hello.
            case HEARTBEAT, REQUEST_NOT_SET -> List.of();
        };
    }

    private static List<Right> toCommit(CommitRequest request) {
        return withTopics(
                group(READ, request.getGroup()),
                READ,
                request.getOffsetsList().stream().map(OffsetCommit::getTopic));
    }

    /** A target without a topic moves only offsets that the group has, and that the caller could delete anyway. */
    private static List<Right> toReset(ResetRequest request) {
        Stream<String> named =
                request.getTargetsList().stream().map(ResetTarget::getTopic).filter(name -> !name.isEmpty());
        return withTopics(group(request.getDryRun() ? DESCRIBE : DELETE, request.getGroup()), DESCRIBE, named);
    }

    private static List<Right> withTopics(Right group, Operation operation, Stream<String> topics) {
        return Stream.concat(Stream.of(group), topics.distinct().map(name -> topic(operation, name)))
                .toList();
    }

    private static List<MethodRule<?, ?>> cluster() {
        return List.of(
                anyUser(ClusterServiceGrpc.getDescribeClusterMethod())
                        .showing(VisibleParts::ofCluster)
                        .openTo(USERS_DURING_OUTAGE),
                needs(ClusterServiceGrpc.getListEventsMethod(), request -> DESCRIBE_CLUSTER)
                        .openTo(USERS_DURING_OUTAGE),
                needs(ClusterServiceGrpc.getChangeClusterMethod(), MethodRules::toChange)
                        .withAuditUnless(request -> request.getRebalance().getDryRun()),
                administrative(ClusterServiceGrpc.getAcceptLossMethod()).withAudit());
    }

    private static Right toChange(ChangeClusterRequest request) {
        return switch (request.getChangeCase()) {
            case ADD_NODE, REMOVE_NODE, READMIT_NODE, REPLACE_NODE, MOVE_PARTITION, CHANGE_NOT_SET -> ALTER_CLUSTER;
            case REBALANCE -> request.getRebalance().getDryRun() ? DESCRIBE_CLUSTER : ALTER_CLUSTER;
        };
    }

    private static List<MethodRule<?, ?>> security() {
        return List.of(
                anyUser(SecurityServiceGrpc.getWhoAmIMethod())
                        .showing(VisibleParts::ofCaller)
                        .openTo(USERS_DURING_OUTAGE),
                administrative(SecurityServiceGrpc.getSetSecurityModeMethod()).withAudit(),
                administrative(SecurityServiceGrpc.getCreateUserMethod()).withAudit(),
                administrative(SecurityServiceGrpc.getAlterUserMethod()).withAudit(),
                administrative(SecurityServiceGrpc.getDeleteUserMethod()).withAudit(),
                administrative(SecurityServiceGrpc.getAddAclsMethod()).withAudit(),
                administrative(SecurityServiceGrpc.getRemoveAclsMethod()).withAudit(),
                administrative(SecurityServiceGrpc.getSetQuotaMethod()).withAudit(),
                administrative(SecurityServiceGrpc.getListUsersMethod()),
                administrative(SecurityServiceGrpc.getListQuotasMethod()),
                personal(
                                SecurityServiceGrpc.getCheckAccessMethod(),
                                (request, caller) -> isSelf(request.getUser(), caller))
                        .showing(VisibleParts::ofCheck),
                personal(
                                SecurityServiceGrpc.getListAclsMethod(),
                                (request, caller) -> caller.is(request.getPrincipal()))
                        .showing(VisibleParts::ofRules),
                personal(SecurityServiceGrpc.getListTokensMethod(), (request, caller) -> caller.is(request.getUser())),
                personal(SecurityServiceGrpc.getSetPasswordMethod(), MethodRules::changesOwnPassword)
                        .withAudit(),
                personal(SecurityServiceGrpc.getCreateTokenMethod(), MethodRules::createsOwnToken)
                        .withAudit(),
                personal(
                                SecurityServiceGrpc.getRevokeTokenMethod(),
                                (request, caller) -> caller.ownsToken(request.getId()))
                        .withAudit());
    }

    private static <Q, P> MethodRule<Q, P> administrative(MethodDescriptor<Q, P> method) {
        return needs(method, request -> ALTER_CLUSTER);
    }

    /** Administrative, unless the request is about the caller. */
    private static <Q, P> MethodRule<Q, P> personal(MethodDescriptor<Q, P> method, BiPredicate<Q, Caller> isOwn) {
        return needsAll(method, (request, caller) -> isOwn.test(request, caller) ? List.of() : List.of(ALTER_CLUSTER));
    }

    private static boolean changesOwnPassword(SetPasswordRequest request, Caller caller) {
        return isSelf(request.getUser(), caller) && caller.hasShown(Login.Kind.PASSWORD);
    }

    /** A stolen token must not outlast its expiry by creating another one. */
    private static boolean createsOwnToken(CreateTokenRequest request, Caller caller) {
        return isSelf(request.getUser(), caller) && !caller.hasShown(Login.Kind.TOKEN);
    }

    private static boolean isSelf(String user, Caller caller) {
        return user.isEmpty() || caller.is(user);
    }

    private static List<MethodRule<?, ?>> standard() {
        return List.of(
                anyUser(HealthGrpc.getCheckMethod()).openTo(EVERYBODY),
                // Strangers must not hold streams open.
                anyUser(HealthGrpc.getWatchMethod()).openTo(USERS_DURING_OUTAGE),
                reflection("v1"),
                reflection("v1alpha"));
    }

    /** gRPC serves both versions with the messages of the newer one. */
    private static MethodRule<?, ?> reflection(String version) {
        String name = "grpc.reflection." + version + ".ServerReflection/ServerReflectionInfo";
        var method = ServerReflectionGrpc.getServerReflectionInfoMethod().toBuilder()
                .setFullMethodName(name)
                .build();
        return needs(method, request -> DESCRIBE_CLUSTER).openTo(USERS_DURING_OUTAGE);
    }
}

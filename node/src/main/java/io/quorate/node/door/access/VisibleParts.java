/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.door.access;

import io.quorate.node.api.ClusterView;
import io.quorate.node.api.ClusterView.TopicView;
import io.quorate.node.api.GroupDescription;
import io.quorate.node.api.GroupDescription.MemberView;
import io.quorate.node.api.GroupOffsets;
import io.quorate.node.api.InternalTopic;
import io.quorate.node.api.OffsetApi;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.TransactionDescription;
import io.quorate.node.cluster.namespace.Namespace;
import io.quorate.node.cluster.security.Decision;
import io.quorate.node.cluster.security.Delegation;
import io.quorate.node.cluster.security.Operation;
import io.quorate.node.cluster.security.Rule;
import io.quorate.node.cluster.security.User;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/** Removes the topics and groups that a caller may not describe from an answer, and the rules that name them. */
final class VisibleParts {
    private VisibleParts() {}

    static VisibleCluster ofCluster(ClusterView all, Viewer viewer) {
        if (viewer.sees(Right.DESCRIBE_CLUSTER)) {
            return new VisibleCluster.Whole(all.withLocalGroups(all.localGroups().stream()
                    .map(replica -> ofReplica(replica, viewer.caller()))
                    .toList()));
        }
        return new VisibleCluster.Outline(
                all.clusterId(),
                all.nodeId(),
                all.nodes().stream()
                        .map(node -> new VisibleCluster.Address(
                                node.nodeId(),
                                node.clientAddress(),
                                node.kafka(),
                                node.zone(),
                                node.up(),
                                node.standing()))
                        .toList(),
                ofTopics(all.topics(), viewer),
                ofTopics(all.internalTopics(), viewer),
                all.metadata().leaderId(),
                all.metadata().generation(),
                all.metadata().commitIndex(),
                all.maxBatchBytes(),
                all.featureLevel(),
                all.security().mode(),
                all.clock().map(ClusterView.ClockView::nowMillis));
    }

    private static ClusterView.GroupView ofReplica(ClusterView.GroupView all, Caller caller) {
        return all.oldestTransaction()
                .filter(oldest -> !caller.may(Right.transaction(Operation.DESCRIBE, oldest.name())))
                .map(oldest -> all.withOldestTransaction(oldest.withoutName()))
                .orElse(all);
    }

    static List<TopicView> ofTopics(List<TopicView> all, Viewer viewer) {
        return keep(all, TopicView::name, viewer);
    }

    static List<String> ofNames(List<String> topics, Viewer viewer) {
        return keep(topics, Function.identity(), viewer);
    }

    static List<String> ofGroupNames(List<String> groups, Viewer viewer) {
        return groups.stream()
                .filter(group -> viewer.sees(Right.group(Operation.DESCRIBE, group)))
                .toList();
    }

    static List<GroupDescription.Summary> ofGroups(List<GroupDescription.Summary> all, Viewer viewer) {
        return all.stream()
                .filter(group -> viewer.sees(Right.group(Operation.DESCRIBE, group.name())))
                .toList();
    }

    static GroupDescription ofGroup(GroupDescription all, Viewer viewer) {
        List<GroupOffsets.Position> partitions = ofPositions(all.partitions(), viewer);
        List<MemberView> members = all.members().stream()
                .map(member -> new MemberView(
                        member.memberId(),
                        member.instanceId(),
                        member.client(),
                        ofNames(member.topics(), viewer),
                        member.sessionMillis(),
                        member.silentMillis(),
                        member.connected()))
                .toList();
        String trouble = all.trouble().isEmpty() || members.equals(all.members())
                ? all.trouble()
                : "some partitions have no owner; a user who may describe all topics of the group sees why";
        return new GroupDescription(
                all.summary(), members, partitions, all.expireTimeMillis(), all.nowMillis(), trouble);
    }

    static GroupOffsets ofOffsets(GroupOffsets all, Viewer viewer) {
        return new GroupOffsets(all.generation(), ofPositions(all.partitions(), viewer));
    }

    static List<OffsetApi.Offset> ofStored(List<OffsetApi.Offset> all, Viewer viewer) {
        return keep(all, offset -> offset.partition().topic(), viewer);
    }

    private static List<GroupOffsets.Position> ofPositions(List<GroupOffsets.Position> all, Viewer viewer) {
        return keep(all, position -> position.partition().topic(), viewer);
    }

    /** Replaces the refusal of a reset if it names a hidden topic of the group. */
    static Refusal ofRefusedReset(Refusal refusal, Caller caller) {
        String topic = refusal.metadata().get("topic");
        return topic == null || !caller.isRestricted() || caller.may(Right.topic(Operation.DESCRIBE, topic))
                ? refusal
                : Refusal.of(
                                refusal.reason(),
                                "nothing was reset, because of a topic that you may not describe; name the topics")
                        .retryAfter(refusal.retryAfterMillis());
    }

    /**
     * A rule that denies would confirm a guessed name. It is shown only if the caller has a grant, because the refusal
     * then reveals it anyway.
     */
    static Decision ofDecision(Decision all, Right asked, Viewer viewer) {
        boolean hidden = all.rule()
                .filter(rule -> rule.deny() && ofRules(List.of(rule), viewer).isEmpty())
                .isPresent();
        return hidden && !viewer.caller().isGranted(asked) ? Decision.of(Decision.Cause.NO_RULE) : all;
    }

    /**
     * A prefix counts as a name. A user who oversees the rules sees all of them. A team's administrator also sees those
     * about its namespaces, and the grants to the users that it manages.
     */
    static List<Rule> ofRules(List<Rule> all, Viewer viewer) {
        Caller caller = viewer.caller();
        if (caller.oversees()) {
            return all;
        }
        Delegation team = caller.delegation();
        List<String> own =
                Stream.concat(caller.actor().names(), Stream.of(User.EVERY)).toList();
        Map<String, Boolean> managed = new TreeMap<>();
        return all.stream()
                .filter(rule -> {
                    String name = rule.resource().name();
                    boolean ofTeam = managed.computeIfAbsent(rule.principal(), team::manages);
                    return (ofTeam && !rule.deny())
                            || ((ofTeam || own.contains(rule.principal()) || team.coversName(name))
                                    && (name.isEmpty() || caller.may(new Right(Operation.DESCRIBE, rule.resource()))));
                })
                .toList();
    }

    static List<Namespace> ofNamespaces(List<Namespace> all, Viewer viewer) {
        Delegation team = viewer.caller().delegation();
        return viewer.caller().oversees()
                ? all
                : all.stream().filter(row -> team.coversName(row.prefix())).toList();
    }

    /** Keeps the parts that belong to the caller, or to a user in one of its namespaces. */
    static <T> List<T> ofUsers(List<T> all, Function<T, String> userOf, Viewer viewer) {
        Caller caller = viewer.caller();
        Delegation team = caller.delegation();
        return caller.oversees()
                ? all
                : all.stream()
                        .filter(part -> caller.is(userOf.apply(part)) || team.coversUser(userOf.apply(part)))
                        .toList();
    }

    static List<TransactionDescription> ofTransactions(List<TransactionDescription> all, Viewer viewer) {
        return all.stream()
                .filter(each -> viewer.sees(Right.transaction(Operation.DESCRIBE, each.name())))
                .map(each -> ofTransaction(each, viewer))
                .toList();
    }

    static TransactionDescription ofTransaction(TransactionDescription all, Viewer viewer) {
        return all.withParticipants(all.participants().stream()
                .filter(partition -> !InternalTopic.holdsRecords(partition.topic())
                        || viewer.sees(Right.topic(Operation.DESCRIBE, partition.topic())))
                .toList());
    }

    private static <T> List<T> keep(List<T> all, Function<T, String> topicOf, Viewer viewer) {
        return all.stream()
                .filter(part -> viewer.sees(Right.topic(Operation.DESCRIBE, topicOf.apply(part))))
                .toList();
    }
}

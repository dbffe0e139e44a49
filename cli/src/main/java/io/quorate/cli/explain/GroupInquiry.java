/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.explain;

import io.quorate.cli.explain.Finding.Cause;
import io.quorate.cli.explain.Finding.Severity;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.consumer.GroupDescription;
import io.quorate.client.consumer.GroupPosition;
import io.quorate.node.api.GroupApi;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;

/** Asks the cluster about a consumer group. Explains the group, and each unwell partition on which it depends. */
final class GroupInquiry {
    private static final int MAX_HISTORY = 8;

    private final QuorateClient client;
    private final Evidence evidence;
    private final String name;

    GroupInquiry(QuorateClient client, Evidence evidence, String name) {
        this.client = client;
        this.evidence = evidence;
        this.name = name;
    }

    List<Explanation> explain() {
        GroupDescription group;
        try {
            group = client.groups().describe(name);
        } catch (QuorateException e) {
            return ofRefusal(evidence, name, e);
        }
        Instant longAgo = group.time().minus(GroupDiagnosis.STUCK_AFTER);
        List<Explanation> all = new ArrayList<>();
        all.add(GroupDiagnosis.of(group, at -> hasUnreadRecordsBefore(at, longAgo), history(evidence, name)));
        all.addAll(
                unwell(evidence, GroupApi.TOPIC, OptionalInt.of(group.summary().coordinatorPartition())));
        for (GroupPosition at : group.positions()) {
            if (at.lag().isEmpty()) {
                all.addAll(unwell(
                        evidence,
                        at.partition().topic(),
                        OptionalInt.of(at.partition().partition())));
            }
        }
        return all;
    }

    private boolean hasUnreadRecordsBefore(GroupPosition at, Instant time) {
        long firstUnread = at.highWatermark().orElseThrow() - at.lag().orElseThrow();
        return client.admin().findOffset(at.partition().topic(), at.partition().partition(), time) > firstUnread;
    }

    /** Explains why a group cannot be described. Rethrows a refusal that is about the request itself. */
    static List<Explanation> ofRefusal(Evidence evidence, String name, QuorateException refusal) {
        if (refusal.kind() == QuorateException.Kind.UNKNOWN_GROUP) {
            return List.of(TopicDiagnosis.alone(
                    name,
                    new Finding(
                            Cause.UNKNOWN_GROUP,
                            Severity.OUTAGE,
                            "there is no group " + name,
                            history(evidence, name),
                            "quorate group list shows the groups; the first member or commit creates one")));
        }
        if (!refusal.isTransient()) {
            throw refusal;
        }
        List<Explanation> all = new ArrayList<>();
        all.add(TopicDiagnosis.alone(
                name,
                new Finding(
                        Cause.COORDINATOR_UNAVAILABLE,
                        Severity.OUTAGE,
                        "the coordinator of group " + name
                                + " does not answer: members cannot commit, and stop reading when their sessions end",
                        List.of(String.valueOf(refusal.getMessage())),
                        "the group goes on when its partition of " + GroupApi.TOPIC + " has a leader")));
        String partition = refusal.lastRefusal().orElse(refusal).metadata().get("coordinator_partition");
        all.addAll(unwell(
                evidence,
                GroupApi.TOPIC,
                partition == null ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(partition))));
        return all;
    }

    private static List<Explanation> unwell(Evidence evidence, String topic, OptionalInt partition) {
        return TopicDiagnosis.of(evidence, topic, partition).stream()
                .filter(found -> !found.isWell() && !found.isUnknown())
                .toList();
    }

    private static List<String> history(Evidence evidence, String name) {
        String named = "group \"" + name + "\"";
        List<String> all =
                evidence
                        .events(event -> event.getTopic().equals(GroupApi.TOPIC)
                                && event.getDetail().contains(named))
                        .stream()
                        .map(evidence::describe)
                        .toList();
        return all.subList(Math.max(0, all.size() - MAX_HISTORY), all.size());
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.inspection;

import static java.util.Objects.requireNonNull;

import io.quorate.internal.v1.GroupReport;
import io.quorate.internal.v1.LogPlace;
import io.quorate.internal.v1.LogReport;
import io.quorate.internal.v1.NodeReport;
import io.quorate.internal.v1.ReportRequest;
import io.quorate.internal.v1.TopicLag;
import io.quorate.node.api.GroupApi;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.cluster.coordinator.routing.ConsumerGroups;
import io.quorate.node.cluster.metadata.MetadataStateMachine;
import io.quorate.v1.Coverage;
import io.quorate.v1.DescribeGroupResponse;
import io.quorate.v1.GetGroupLagResponse;
import io.quorate.v1.GroupPartition;
import io.quorate.v1.GroupSummary;
import io.quorate.v1.ListGroupSummariesResponse;
import io.quorate.v1.ListOrder;
import io.quorate.v1.PartitionLag;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Shows consumer groups and their lag. Coordinators and leaders answer without asking a majority, so that a page which
 * asks again and again wakes no idle partition. Event loop only.
 */
public final class GroupDetails {
    /**
     * A group with the watermarks of its partitions.
     *
     * @param group       UNKNOWN_GROUP, or NO_LEADER if its coordinator did not answer
     * @param coordinator its partition of the internal topic; empty if there is no such topic yet
     * @param waitedMillis by group id: the age of the oldest record that is not committed, where it is known
     * @param heldBack    the group ids of the partitions in which records wait behind a transaction
     */
    record Measured(
            Round round,
            Result<DescribeGroupResponse> group,
            OptionalInt coordinator,
            Map<Long, Long> waitedMillis,
            Set<Long> heldBack) {}

    private final Rounds rounds;

    GroupDetails(Rounds rounds) {
        this.rounds = rounds;
    }

    private static int coordinators(MetadataStateMachine registry) {
        return registry.topic(GroupApi.TOPIC)
                .map(topic -> topic.partitions().size())
                .orElse(0);
    }

    public void list(
            String prefix,
            String contains,
            Page page,
            Visibility sees,
            Consumer<Result<ListGroupSummariesResponse>> answer) {
        rounds.registry()
                .orRefuse(
                        answer,
                        registry -> rounds.askAll(ReportRequest.newBuilder().setGroupPrefix(prefix), round -> {
                            Map<String, GroupReport> all = new LinkedHashMap<>();
                            Set<Integer> coordinated = new TreeSet<>();
                            Set<String> topics = new LinkedHashSet<>();
                            for (NodeReport report : round.reports().values()) {
                                coordinated.addAll(report.getCoordinatedList());
                                for (GroupReport group : report.getGroupsList()) {
                                    all.merge(
                                            group.getGroup().getName(),
                                            group,
                                            (a, b) -> b.getGroup().getGeneration()
                                                            > a.getGroup().getGeneration()
                                                    ? b
                                                    : a);
                                    group.getTopicsList().forEach(topic -> topics.add(topic.getTopic()));
                                }
                            }
                            List<String> names = sees.groups(all.keySet().stream()
                                    .filter(Page.names(prefix, contains))
                                    .toList());
                            Set<String> seenTopics = new LinkedHashSet<>(sees.topics(List.copyOf(topics)));
                            ListGroupSummariesResponse.Builder response = ListGroupSummariesResponse.newBuilder()
                                    .setCoverage(round.coverage(rounds.nowMillis()))
                                    .setMissingCoordinators(Math.max(0, coordinators(registry) - coordinated.size()));
                            rounds.work(
                                    () -> pageOf(
                                            names.stream()
                                                    .map(name -> summary(requireNonNull(all.get(name)), seenTopics))
                                                    .toList(),
                                            page,
                                            response),
                                    answer);
                        }));
    }

    private static GroupSummary summary(GroupReport group, Set<String> seenTopics) {
        List<TopicLag> topics = group.getTopicsList().stream()
                .filter(topic -> seenTopics.contains(topic.getTopic()))
                .toList();
        GroupSummary.Builder summary = GroupSummary.newBuilder().setGroup(group.getGroup());
        topics.forEach(topic -> summary.addTopics(topic.getTopic()));
        if (group.getMeasured() && topics.stream().allMatch(TopicLag::hasLag)) {
            summary.setLag(topics.stream().mapToLong(TopicLag::getLag).sum());
        }
        return summary.build();
    }

    private static ListGroupSummariesResponse pageOf(
            List<GroupSummary> all, Page page, ListGroupSummariesResponse.Builder response) {
        boolean byLag = page.order() == ListOrder.LIST_ORDER_LAG;
        Page.Rows<GroupSummary> rows = page.of(
                all,
                group -> new Page.Key(
                        byLag ? group.getLag() : 0, group.getGroup().getName(), 0));
        return response.addAllGroups(rows.rows())
                .setTotal(rows.total())
                .setNextCursor(rows.nextCursor())
                .build();
    }

    public void lag(String name, Visibility sees, Consumer<Result<GetGroupLagResponse>> answer) {
        measure(
                name,
                sees,
                result -> result.orRefuse(answer, measured -> measured.group().orRefuse(answer, group -> {
                    Coverage coverage = measured.round().coverage(rounds.nowMillis());
                    rounds.work(
                            () -> lagOf(group, measured.waitedMillis())
                                    .setCoverage(coverage)
                                    .build(),
                            answer);
                })));
    }

    private static GetGroupLagResponse.Builder lagOf(DescribeGroupResponse group, Map<Long, Long> waitedMillis) {
        GetGroupLagResponse.Builder response = GetGroupLagResponse.newBuilder();
        for (GroupPartition at : group.getPartitionsList()) {
            PartitionLag.Builder row = response.addPartitionsBuilder().setPartition(at);
            Optional.ofNullable(waitedMillis.get(at.getGroupId())).ifPresent(row::setLagMs);
            response.setLag(response.getLag() + at.getLag()).setLagMs(Math.max(response.getLagMs(), row.getLagMs()));
        }
        return response;
    }

    /** The watermarks are read after the offsets, so that no offset seems to be beyond the end of its log. */
    void measure(String name, Visibility sees, Consumer<Result<Measured>> answer) {
        rounds.registry()
                .orRefuse(
                        answer,
                        registry -> rounds.askAll(ReportRequest.newBuilder().setGroup(name), round -> {
                            int partitions = coordinators(registry);
                            OptionalInt coordinator = partitions == 0
                                    ? OptionalInt.empty()
                                    : OptionalInt.of(ConsumerGroups.partitionOf(name, partitions));
                            Optional<DescribeGroupResponse> found = round.reports().values().stream()
                                    .filter(NodeReport::hasGroup)
                                    .map(NodeReport::getGroup)
                                    .max(Comparator.comparingLong(
                                            group -> group.getGroup().getGeneration()))
                                    .map(sees::of);
                            if (found.isEmpty()) {
                                answer.accept(new Result.Ok<>(new Measured(
                                        round, missing(name, coordinator, round), coordinator, Map.of(), Set.of())));
                                return;
                            }
                            ReportRequest.Builder places = ReportRequest.newBuilder();
                            found.get()
                                    .getPartitionsList()
                                    .forEach(at -> places.addPlaces(LogPlace.newBuilder()
                                            .setGroupId(at.getGroupId())
                                            .setOffset(at.getCommitted())));
                            rounds.askAll(
                                    places,
                                    marks -> rounds.work(() -> withMarks(found.get(), coordinator, marks), answer));
                        }));
    }

    private static Result<DescribeGroupResponse> missing(String name, OptionalInt coordinator, Round round) {
        boolean answered = coordinator.isEmpty()
                || round.reports().values().stream()
                        .anyMatch(report -> report.getCoordinatedList().contains(coordinator.getAsInt()));
        if (!answered && !round.oversized().isEmpty()) {
            // Only the coordinator's report has the group, so no other one is large.
            return new Result.Refused<>(round.oversized().values().iterator().next());
        }
        return answered
                ? new Result.Refused<>(Refusal.of(Refusal.Reason.UNKNOWN_GROUP, "there is no group " + name)
                        .with("group", name))
                : Rounds.later("no node that answers coordinates group " + name
                        + (round.older().isEmpty()
                                ? ""
                                : "; its coordinator may run an older release, which `quorate explain` can ask"));
    }

    private static Measured withMarks(DescribeGroupResponse group, OptionalInt coordinator, Round round) {
        Map<Long, LogReport> logs = PartitionRow.logsIn(round);
        Map<Long, Long> waited = new TreeMap<>();
        Set<Long> heldBack = new TreeSet<>();
        DescribeGroupResponse.Builder marked = group.toBuilder();
        for (GroupPartition.Builder at : marked.getPartitionsBuilderList()) {
            LogReport log = logs.get(at.getGroupId());
            if (log != null) {
                at.setLowWatermark(log.getLowWatermark())
                        .setHighWatermark(log.getCommittedOffset())
                        .setLag(Math.max(
                                0, log.getCommittedOffset() - Math.max(at.getCommitted(), log.getLowWatermark())));
                if (PartitionRow.isHeldBack(log)) {
                    heldBack.add(at.getGroupId());
                }
                if (at.getLag() == 0 || log.hasAppendTimeMs()) {
                    waited.put(
                            at.getGroupId(),
                            at.getLag() == 0 ? 0 : Math.max(0, round.askedMillis() - log.getAppendTimeMs()));
                }
            }
        }
        return new Measured(round, new Result.Ok<>(marked.build()), coordinator, waited, heldBack);
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.source;

import io.quorate.kafka.source.Connections.Kind;
import io.quorate.kafka.source.Connections.Route;
import io.quorate.node.links.source.SourceCalls.Group;
import io.quorate.node.links.source.SourceCalls.Partition;
import io.quorate.node.links.source.SourceCalls.Position;
import io.quorate.node.links.source.SourceCalls.Target;
import io.quorate.node.links.source.SourceCalls.Topic;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ListGroupsRequest;
import org.apache.kafka.common.requests.OffsetFetchRequest;
import org.apache.kafka.common.requests.OffsetFetchResponse;

/**
 * Reads the groups of the source, for one call. Source's thread only.
 *
 * <p>A broker lists only the groups that it coordinates, and no error shows a coordinator that is missing or has just moved. So the
 * leaders of Kafka's topic of offsets must confirm their epochs before and after the lists. Quorate has no such topic. It refuses
 * a list during an election, and a second list finds the groups that have moved during the first.
 */
final class GroupCalls {
    private static final String OFFSETS_TOPIC = "__consumer_offsets";
    private static final int FIRST_VERSION_WITH_MANY_GROUPS = 8;
    private static final int GROUPS_PER_REQUEST = 100;

    /** A busy application nearly always has a transaction that is about to end, so its group is asked again. */
    private static final int ATTEMPTS = 5;

    private static final long PAUSE_MILLIS = 50;

    private record Listed(int broker, boolean hasMembers) {}

    private final Connections connections;
    private final KnownBrokers brokers;
    private final long deadlineNanos;
    private final Set<String> topics;
    private final AnswerSize size = new AnswerSize("the groups and their offsets");
    private final Map<String, Listed> listed = new TreeMap<>();
    private final Map<String, Group> found = new TreeMap<>();

    GroupCalls(Connections connections, KnownBrokers brokers, long deadlineNanos, Set<String> topics) {
        this.connections = connections;
        this.brokers = brokers;
        this.deadlineNanos = deadlineNanos;
        this.topics = topics;
    }

    CompletableFuture<List<Group>> read() {
        // A broker silently leaves out the offsets in topics that the login may not describe.
        Set<String> described = new TreeSet<>(topics);
        described.add(OFFSETS_TOPIC);
        return new TopicCalls(connections, brokers, deadlineNanos)
                .describe(Optional.of(described))
                .thenCompose(this::listSurely)
                .thenCompose(done -> fetchOffsets())
                .thenApply(done -> List.copyOf(found.values()));
    }

    CompletableFuture<Void> listSurely(TopicCalls.Description source) {
        Topic offsets = source.cluster().topics().get(OFFSETS_TOPIC);
        if (offsets == null) {
            return list(source.brokers()).thenCompose(done -> list(source.brokers()));
        }
        List<Target> coordinators = IntStream.range(0, offsets.partitions().size())
                .mapToObj(number -> new Target(
                        new Partition(OFFSETS_TOPIC, number),
                        offsets.id(),
                        offsets.partitions().get(number)))
                .toList();
        PartitionCalls leaders = new PartitionCalls(connections, brokers, deadlineNanos);
        return leaders.confirmLeaders(coordinators)
                .thenCompose(done -> list(source.brokers()))
                .thenCompose(done -> leaders.confirmLeaders(coordinators));
    }

    private CompletableFuture<Void> list(Set<Integer> all) {
        return Requests.all(all, broker -> send(broker, new ListGroupsRequest.Builder(new ListGroupsRequestData()))
                .thenAccept(response -> {
                    ListGroupsResponseData list = (ListGroupsResponseData) response.data();
                    RefusedException.check(list.errorCode(), "Describe", "the groups of broker " + broker);
                    for (ListedGroup group : list.groups()) {
                        if (!group.groupType().equalsIgnoreCase("share")
                                && !group.protocolType().equals("share")) {
                            boolean isEmpty = group.groupState().equalsIgnoreCase("Empty")
                                    || group.groupState().equalsIgnoreCase("Dead");
                            if (listed.put(group.groupId(), new Listed(broker, !isEmpty)) == null) {
                                size.add(group.groupId());
                            }
                        }
                    }
                }));
    }

    private CompletableFuture<Void> fetchOffsets() {
        Map<Integer, List<String>> byBroker = new TreeMap<>();
        listed.forEach((group, where) -> byBroker.computeIfAbsent(where.broker(), broker -> new ArrayList<>())
                .add(group));
        return Requests.all(byBroker.entrySet(), groups -> {
            int broker = groups.getKey();
            boolean takesMany =
                    connections.knows(routeTo(broker), ApiKeys.OFFSET_FETCH, FIRST_VERSION_WITH_MANY_GROUPS);
            return Requests.all(
                    Requests.split(groups.getValue(), takesMany ? GROUPS_PER_REQUEST : 1),
                    some -> fetchOffsets(broker, some, 1));
        });
    }

    private CompletableFuture<Void> fetchOffsets(int broker, List<String> groups, int attempt) {
        OffsetFetchRequestData request = new OffsetFetchRequestData()
                .setRequireStable(true)
                .setGroups(groups.stream()
                        .map(group ->
                                new OffsetFetchRequestGroup().setGroupId(group).setTopics(null))
                        .toList());
        return send(broker, OffsetFetchRequest.Builder.forTopicNames(request, true))
                .thenCompose(response -> {
                    List<String> again = new ArrayList<>();
                    for (String group : groups) {
                        if (!take(group, ((OffsetFetchResponse) response).group(group), attempt == ATTEMPTS)) {
                            again.add(group);
                        }
                    }
                    return again.isEmpty()
                            ? CompletableFuture.allOf()
                            : connections
                                    .pause(PAUSE_MILLIS)
                                    .thenCompose(over -> fetchOffsets(broker, again, attempt + 1));
                });
    }

    /** Returns false if the group must be asked again. */
    private boolean take(String group, OffsetFetchResponseGroup answer, boolean isLastAttempt) {
        if (answer.errorCode() == Errors.GROUP_ID_NOT_FOUND.code()) {
            return true;
        }
        // Quorate says this of the groups for which its response has no more room.
        if (answer.errorCode() == Errors.COORDINATOR_LOAD_IN_PROGRESS.code() && !isLastAttempt) {
            return false;
        }
        RefusedException.check(answer.errorCode(), "Describe", "group " + group);
        Map<Partition, Position> positions = new TreeMap<>();
        for (OffsetFetchResponseTopics topic : answer.topics()) {
            if (!topics.contains(topic.name())) {
                continue;
            }
            for (OffsetFetchResponsePartitions row : topic.partitions()) {
                if (row.errorCode() == Errors.UNSTABLE_OFFSET_COMMIT.code()) {
                    if (!isLastAttempt) {
                        return false;
                    }
                    throw RefusedException.unavailable("a transaction at the source has staged an offset of group "
                            + group + "; wait until it ends, or abort it there");
                }
                RefusedException.check(row.errorCode(), "Describe", "topic " + topic.name());
                if (row.committedOffset() >= 0) {
                    String metadata = Objects.requireNonNullElse(row.metadata(), "");
                    positions.put(
                            new Partition(topic.name(), row.partitionIndex()),
                            new Position(row.committedOffset(), metadata));
                }
            }
        }
        if (!positions.isEmpty()) {
            positions.values().forEach(position -> size.add(position.metadata()));
            found.put(
                    group,
                    new Group(group, Objects.requireNonNull(listed.get(group)).hasMembers(), positions));
        }
        return true;
    }

    private CompletableFuture<AbstractResponse> send(int broker, AbstractRequest.Builder<?> request) {
        return connections.send(routeTo(broker), request, Connections.MAX_ANSWER_BYTES, deadlineNanos);
    }

    private Route routeTo(int broker) {
        return brokers.routeTo(broker, Kind.GROUPS);
    }
}

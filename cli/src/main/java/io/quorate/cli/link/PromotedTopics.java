/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.link;

import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.consumer.GroupDescription;
import io.quorate.client.consumer.GroupPosition;
import io.quorate.client.consumer.GroupSummary;
import io.quorate.node.links.proof.PartitionRecords;
import io.quorate.node.links.proof.SourceReader.Partition;
import io.quorate.node.links.proof.SourceWriter.Position;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** The topics that are copied back, and their groups, as the Java client sees them. */
record PromotedTopics(QuorateClient client, Set<String> topics, Duration timeout) implements CopyBack.Here {
    @Override
    public CopyBack.State state() throws IOException {
        CopyBack.State state = new CopyBack.State(new LinkedHashMap<>(), new TreeMap<>(), new ArrayList<>());
        for (String topic : topics) {
            int count = client.admin().describeTopic(topic).partitions().size();
            for (int number = 0; number < count; number++) {
                Partition partition = new Partition(topic, number);
                long end = client.admin().tail(topic, number).highWatermark();
                state.ends().put(partition, end);
                if (records(partition).end() < end) {
                    state.activity().add(partition + " has an open transaction here; let it end, or abort it");
                }
            }
        }
        for (GroupSummary group : client.groups().list()) {
            try {
                add(client.groups().describe(group.name()), state);
            } catch (QuorateException e) {
                if (e.kind() != QuorateException.Kind.UNKNOWN_GROUP) {
                    throw e;
                }
            }
        }
        return state;
    }

    private void add(GroupDescription group, CopyBack.State state) {
        Map<Partition, Position> positions = new HashMap<>();
        for (GroupPosition position : group.positions()) {
            Partition partition = new Partition(
                    position.partition().topic(), position.partition().partition());
            position.commit()
                    .filter(commit -> state.ends().containsKey(partition))
                    .ifPresent(commit -> positions.put(partition, new Position(commit.offset(), commit.text())));
        }
        String name = group.summary().name();
        if (!positions.isEmpty()) {
            state.groups().put(name, positions);
        }
        List<GroupDescription.Member> members = group.members();
        if (members.stream()
                .anyMatch(member ->
                        !positions.isEmpty() || member.topics().stream().anyMatch(topics::contains))) {
            state.activity().add("group " + name + " has members here; stop them");
        }
    }

    @Override
    public PartitionRecords records(Partition partition) {
        return new CopiedPartition(client, partition, /* showsAppendTime= */ false, timeout);
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.coordinator;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.node.api.TopicSettings;
import io.quorate.node.cluster.coordinator.state.Command;
import io.quorate.node.cluster.coordinator.state.CommandCodec;
import io.quorate.node.cluster.coordinator.state.Group;
import io.quorate.node.cluster.coordinator.state.GroupStateMachine;
import io.quorate.node.cluster.coordinator.state.Member;
import io.quorate.node.cluster.coordinator.state.Usage;
import io.quorate.node.cluster.metadata.Change;
import io.quorate.node.cluster.metadata.MetadataCodec;
import io.quorate.node.cluster.metadata.MetadataStateMachine;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.NodeId;
import io.quorate.raft.log.Payload;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The plans of a coordinator")
class AssignmentPlanTest {
    private final MetadataStateMachine registry = new MetadataStateMachine((request, outcome) -> {});
    private final GroupStateMachine groups = new GroupStateMachine((entry, results) -> {});
    private final TopicCatalog catalog = new TopicCatalog(() -> registry);
    private final AssignmentPlan.Room room = new AssignmentPlan.Room();

    private static LogEntry entry(Payload command) {
        return new LogEntry(new EntryId(1, 1), EntryType.COMMAND, 0, 0, 1, command);
    }

    @Test
    @DisplayName("leave a group without partitions beyond the limit of owners, say so, and go on when there is room")
    void limit() {
        Change topic = new Change.CreateTopic(
                "wide", 1, TopicSettings.DEFAULT, Collections.nCopies(1_000, List.of(new NodeId(1))));
        registry.apply(entry(MetadataCodec.encode(new MetadataCodec.Command(1, topic))));
        Command join = new Command.Join("g", new Member.Profile("m", "", "", List.of("wide"), 1_000, 1_000));
        groups.apply(entry(CommandCodec.entry(false, true, List.of(CommandCodec.encode(join)))));
        Group group = groups.group("g").orElseThrow();
        List<AssignmentPlan> others = Stream.generate(() -> new AssignmentPlan(catalog, room))
                .limit(Usage.MAX_OWNERS / 1_000)
                .toList();
        others.forEach(other -> other.nextStep(group));
        AssignmentPlan last = new AssignmentPlan(catalog, room);

        assertEquals(Optional.empty(), last.nextStep(group));
        assertTrue(last.trouble("g").contains("17000 assigned partitions, the limit is 16000"));

        others.get(0).discard();

        assertFalse(last.isReached());
        assertEquals(1_000, last.nextStep(group).orElseThrow().grants().size());
        assertEquals("", last.trouble("g"));
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.groups.routing;

import static io.quorate.node.cluster.ask.AskingNode.assertBytes;

import io.quorate.node.api.FoundOffset;
import io.quorate.node.api.LargeHoles;
import io.quorate.node.api.Marks;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.groups.api.GroupDescription.Kind;
import io.quorate.node.groups.api.GroupDescription.State;
import io.quorate.node.groups.api.GroupDescription.Summary;
import io.quorate.node.groups.routing.GroupQuestions.FindOffsets;
import io.quorate.node.groups.routing.GroupQuestions.ListGroups;
import io.quorate.node.groups.routing.GroupQuestions.Place;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** The classes of release 1c4b6be0 wrote the bytes in this test. Its nodes share a cluster with newer ones. */
@DisplayName("A question about consumer groups has the released bytes")
class GroupQuestionsTest {
    @Test
    @DisplayName("when it asks for the groups of a coordinator")
    void listGroups() {
        List<Summary> groups = List.of(new Summary("billing", Kind.CLASSIC, State.STABLE, 300, 4, 2, 7));

        assertBytes(
                new ListGroups(7),
                ListGroups::read,
                "0207",
                new Result.Ok<>(groups),
                "01010762696c6c696e670102ac020402");
    }

    @Test
    @DisplayName("when it asks for offsets")
    void findOffsets() {
        assertBytes(
                new FindOffsets(true, List.of(new Place(5, Place.END), new Place(200, 1_700_000_000_000L))),
                FindOffsets::read,
                "03010205ffffffffffffffffff01c80180d095ffbc31",
                new Result.Ok<>(Map.of(200L, new FoundOffset(41, new Marks(10, 1000, 6, 3)))),
                "0101c801290ae8070603");
    }

    @Test
    @DisplayName("when it asks for the offsets of a partition with a large hole")
    void findOffsetsWithHole() {
        LargeHoles holes = new LargeHoles(List.of(new LargeHoles.Hole(20, 900)));

        assertBytes(
                new FindOffsets(true, List.of()),
                FindOffsets::read,
                "030100",
                new Result.Ok<>(Map.of(200L, new FoundOffset(41, new Marks(10, 1000, 6, 3, holes)))),
                "0101c801290ae8070603" + "01148407");
    }

    @Test
    @DisplayName("when it is refused")
    void refusal() {
        assertBytes(
                new ListGroups(7),
                ListGroups::read,
                "0207",
                new Result.Refused<>(
                        Refusal.of(Refusal.Reason.NOT_LEADER, "ask 3").with("leader_id", 3)),
                "0001096c65616465725f696401330a4e4f545f4c45414445520561736b2033ffffffffffffffffff01");
    }
}

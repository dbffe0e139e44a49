/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.links.copy;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.internal.v1.StoredLinkedTopic;
import io.quorate.node.api.Result;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.link.LinkProgress;
import io.quorate.node.replication.link.LinkState;
import io.quorate.node.replication.link.LinkStep;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The leader of a promoted partition")
class ReleasesTest {
    private static final Map<GroupName, StoredLinkedTopic> LED = Map.of(
            new GroupName(7, "orders", 0),
            StoredLinkedTopic.newBuilder().setGroupId(7).addEndOffsets(100).build());

    private final List<Long> releasedIn = new ArrayList<>();
    private long generation = 1;

    @Test
    @DisplayName("releases it once in each generation, also if no call has seen another leader")
    void electedAgain() {
        Releases releases = new Releases(
                (name, step, answer) -> {
                    assertEquals(new LinkStep.Release(7, 100), step);
                    releasedIn.add(generation);
                    answer.accept(new Result.Ok<>(new LinkProgress(LinkState.NONE, 0, 100, generation)));
                },
                name -> generation);

        releases.follow(LED);
        releases.follow(LED);
        generation++;
        releases.follow(LED);

        assertEquals(List.of(1L, 2L), releasedIn);
        assertEquals(1, releases.reports(topic -> true).size());
    }
}

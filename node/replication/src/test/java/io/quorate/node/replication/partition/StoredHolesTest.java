/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.node.api.LargeHoles;
import io.quorate.node.api.LargeHoles.Hole;
import io.quorate.node.replication.group.GroupName;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.GroupSnapshot;
import io.quorate.raft.log.Payload;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The large holes of a partition")
class StoredHolesTest {
    private static final LargeHoles HOLES = new LargeHoles(List.of(new Hole(2, 7), new Hole(9, 300)));

    private static Payload hex(String digits) {
        return Payload.wrap(HexFormat.of().parseHex(digits.replace(" ", "")));
    }

    @Test
    @DisplayName("keep their bytes in a command")
    void command() {
        Payload stored = hex("0106 0000000000000009 000000000000012c");

        assertEquals(stored, PartitionCodec.encode(new HoleCommand(new Hole(9, 300))));
        assertEquals(new HoleCommand(new Hole(9, 300)), PartitionCodec.decodeCommand(stored));
    }

    @Test
    @DisplayName("keep their bytes in a snapshot")
    void state() {
        Payload stored = hex("08 02 0207 09ac02" + "01 0000000000000002 0000000000000001 00000000");
        PartitionStateMachine partition = new PartitionStateMachine(new GroupName(1, "t", 0), (_, _) -> {});

        partition.restore(new GroupSnapshot(new EntryId(1, 6), 9, stored, Payload.EMPTY));

        assertEquals(HOLES, partition.largeHoles());
        assertEquals(stored, partition.freeze().encode());
    }

    @Test
    @DisplayName("are left out of a count, also if that begins or ends within one")
    void counts() {
        assertEquals(5, HOLES.recordsBetween(0, 301));
        assertEquals(2, HOLES.recordsBetween(4, 100));
        assertEquals(0, HOLES.recordsBetween(301, 0));
    }

    @Test
    @DisplayName("do not overlap if a break has cut the log within one")
    void cut() {
        assertEquals(
                List.of(new Hole(2, 7), new Hole(9, 100), new Hole(100, 500)),
                HOLES.with(new Hole(100, 500)).holes());
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.check;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.internal.v1.TransactionCommand;
import io.quorate.internal.v1.TransactionCommands;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.Payload;
import io.quorate.sim.time.NodeClock;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("The count of a team's transactional ids")
class HeldIdsTest {
    private final HeldIds ids = new HeldIds();

    private void apply(long millis, TransactionCommand.Builder command) {
        byte[] batch = TransactionCommands.newBuilder()
                .setTimeSure(true)
                .addCommands(command)
                .build()
                .toByteArray();
        ids.onApplied(new LogEntry(
                new EntryId(1, 1), EntryType.COMMAND, 0, 0, NodeClock.START_MILLIS + millis, Payload.wrap(batch)));
    }

    private int grant(String name, long millis) {
        apply(millis, TransactionCommand.newBuilder().setName(name).setInit(TransactionCommand.Init.newBuilder()));
        return ids.onGranted(name, 0);
    }

    @Test
    @DisplayName("keeps an id that no coordinator has forgotten, however long it has rested")
    void timeAlone() {
        grant("team.a", 0);

        assertEquals(2, grant("team.b", 60_000));
        assertFalse(ids.hasMadeRoom("team."));
    }

    @ParameterizedTest(name = "after {0} ms: {1} held")
    @CsvSource({"9000, 2, false", "10000, 1, true"})
    @DisplayName("drops a forgotten id only after that id's own rest:")
    void rest(long restMillis, int held, boolean hasMadeRoom) {
        grant("team.a", 20_000);

        apply(
                20_000 + restMillis,
                TransactionCommand.newBuilder().setName("team.a").setExpire(1));

        assertEquals(held, grant("team.b", 40_000));
        assertEquals(hasMadeRoom, ids.hasMadeRoom("team."));
        assertFalse(ids.hasMadeRoom("other."));
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.logstore.DiskFullException;
import io.quorate.logstore.sim.SimulatedDisk;
import io.quorate.node.replication.disk.GivenUpMarks.Mark;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The marks of copies that give way")
class GivenUpMarksTest {
    private final SimulatedDisk disk = new SimulatedDisk(1);
    private final GivenUpMarks marks = new GivenUpMarks(disk, Path.of("/data"));

    @Test
    @DisplayName("hold back only the cut of the group whose mark has no room")
    void roomForOneMark() {
        disk.injectNoSpace(SimulatedDisk.Operation.CREATE, path -> path.endsWith("1.cut"));
        marks.note(new Mark(1, true));
        marks.note(new Mark(2, true));

        marks.saveBeforeCut(2);

        assertThrows(DiskFullException.class, () -> marks.saveBeforeCut(1));
        assertEquals(List.of("2.cut"), disk.list(marks.directory()));
    }
}

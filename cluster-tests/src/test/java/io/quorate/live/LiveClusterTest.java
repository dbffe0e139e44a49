/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("scenarios")
@DisplayName("The tests' cluster of processes")
class LiveClusterTest {
    @Test
    @DisplayName("leaves no process behind if its start fails with an error that is no failed assertion")
    void failedStart(@TempDir Path directory) {
        List<String> standIn = List.of("sh", "-c", "exec sleep 600");
        List<ProcessHandle> earlier = ProcessHandle.current().children().toList();
        Set<ProcessHandle> started = new HashSet<>();
        IntFunction<Map<String, String>> failsAtSecond = node -> {
            if (node == 1) {
                return Map.of();
            }
            ProcessHandle.current()
                    .children()
                    .filter(child -> !earlier.contains(child))
                    .forEach(started::add);
            throw new LinkageError("no settings");
        };

        try {
            assertThrows(LinkageError.class, () -> LiveCluster.start(directory, 2, failsAtSecond, standIn));

            assertEquals(
                    List.of(false), started.stream().map(ProcessHandle::isAlive).toList());
        } finally {
            started.forEach(ProcessHandle::destroyForcibly);
        }
    }
}

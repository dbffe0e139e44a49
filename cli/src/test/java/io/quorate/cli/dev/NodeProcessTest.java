/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.dev;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("A node of a dev cluster")
class NodeProcessTest {
    @Test
    @DisplayName("inherits the level and the format of the log, but no setting of a node")
    void environment() {
        assertTrue(NodeProcess.inherits("QUORATE_LOG_FORMAT"));
        assertTrue(NodeProcess.inherits("QUORATE_LOG_LEVEL"));
        assertTrue(NodeProcess.inherits("PATH"));
        assertFalse(NodeProcess.inherits("QUORATE_LOG_RETENTION_CHECK_INTERVAL_MS"));
    }
}

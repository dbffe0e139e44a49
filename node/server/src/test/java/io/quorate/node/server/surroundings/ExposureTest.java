/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.server.surroundings;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.node.cluster.admission.KnownPeersFile;
import io.quorate.node.config.ConfigException;
import io.quorate.node.config.TlsMode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("A node that listens beyond loopback without TLS")
class ExposureTest {
    @Test
    @DisplayName("names the step of the upgrade if it is a member, because new certificates would cut it off")
    void member(@TempDir Path data) throws IOException {
        Files.createFile(data.resolve(KnownPeersFile.NAME));
        Exposure exposure = new Exposure(List.of("peer.listen"), TlsMode.OFF, false, data);

        String message = assertThrows(ConfigException.class, exposure::check).getMessage();

        assertTrue(message.contains("QUORATE_SECURITY_ALLOW_OPEN=true"), message);
        assertFalse(message.contains("cert cluster"), message);
    }
}

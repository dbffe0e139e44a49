/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertIterableEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The libraries of the release and of the image")
class PinnedLibrariesIT {
    @Test
    @DisplayName("are exactly the files whose checksums the repository has")
    void checksums() throws Exception {
        List<String> found = new ArrayList<>();
        try (Stream<Path> files = Files.list(Path.of("target/quorate/lib"))) {
            for (Path file : files.sorted().toList()) {
                String name = file.getFileName().toString();
                if (name.endsWith(".jar") && !name.startsWith("quorate-")) {
                    byte[] digest = MessageDigest.getInstance("SHA-256").digest(Files.readAllBytes(file));
                    found.add(HexFormat.of().formatHex(digest) + "  " + name);
                }
            }
        }

        assertIterableEquals(
                Files.readAllLines(Path.of("../deploy/release/libraries.sha256")),
                found,
                "if you changed a version, run tools/pin-libraries");
    }
}

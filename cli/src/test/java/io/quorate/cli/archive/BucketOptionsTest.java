/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.output.Terminal;
import io.quorate.node.replication.bucket.BucketException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("A command that only reads the archive")
class BucketOptionsTest {
    @Test
    @DisplayName("cannot delete an object")
    void onlyReads(@TempDir Path root) throws IOException {
        Path object = Files.writeString(Files.createDirectory(root.resolve("a")).resolve("object"), "kept");
        CliContext context = new CliContext(Terminal.ofProcess(), Map.of("QUORATE_ARCHIVE_URL", root.toString()), root);

        new BucketOptions()
                .with(context, bucket -> assertThrows(BucketException.class, () -> bucket.delete(List.of("a/object"))));

        assertEquals("kept", Files.readString(object));
    }
}

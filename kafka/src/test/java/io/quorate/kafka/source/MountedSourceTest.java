/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.source;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.types.Password;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each key of a Secret is a symbolic link into {@code ..data}, which is a link to the directory of the present version. */
@DisplayName("The files of a source, mounted as Kubernetes mounts a Secret,")
class MountedSourceTest {
    private static final List<String> KEYS = List.of("old.properties", "old.password");

    @TempDir
    private Path mount;

    @Test
    @DisplayName("are read through the links, and count as changed only if an update has changed their bytes")
    void updated() throws IOException {
        publish("..1", "first");
        for (String key : KEYS) {
            Files.createSymbolicLink(mount.resolve(key), Path.of("..data", key));
        }
        SourceFile first = SourceFile.read(mount.resolve(KEYS.get(0)));

        publish("..2", "first");
        delete("..1");
        assertTrue(first.isCurrent());

        publish("..3", "second");
        assertFalse(first.isCurrent());
        delete("..2");
        assertTrue(loginOf(first).contains("first"));
        assertTrue(loginOf(SourceFile.read(mount.resolve(KEYS.get(0)))).contains("second"));
    }

    private void publish(String version, String password) throws IOException {
        Path files = Files.createDirectory(mount.resolve(version));
        Files.writeString(
                files.resolve(KEYS.get(0)),
                "bootstrap.servers=kafka:9092\ntls=true\nsasl.mechanism=PLAIN\nsasl.user=ann\nsasl.password_file=old.password");
        Files.writeString(files.resolve(KEYS.get(1)), password);
        Path next = Files.createSymbolicLink(mount.resolve("..data_tmp"), Path.of(version));
        Files.move(next, mount.resolve("..data"), StandardCopyOption.ATOMIC_MOVE);
    }

    private void delete(String version) throws IOException {
        for (String key : KEYS) {
            Files.delete(mount.resolve(version).resolve(key));
        }
        Files.delete(mount.resolve(version));
    }

    private static String loginOf(SourceFile file) {
        return ((Password) file.clientProperties().get(SaslConfigs.SASL_JAAS_CONFIG)).value();
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.logstore.io.Disk;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("The disk of a test's node")
class RevocableDiskTest {
    @ParameterizedTest(name = "{0}")
    @ValueSource(booleans = {true, false})
    @DisplayName("lacks inodes if the real disk does")
    void inodes(boolean lacks) {
        Disk real = (Disk) Proxy.newProxyInstance(
                Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, (disk, method, arguments) -> lacks);

        assertEquals(lacks, new RevocableDisk(real).lacksInodes(Path.of("data")));
    }
}

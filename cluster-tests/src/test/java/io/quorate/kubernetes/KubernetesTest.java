/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.container.NodeImage;
import io.quorate.kafka.clients.Programs;
import io.quorate.live.Pauses;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledIfEnvironmentVariable;

@Tag("kubernetes")
@DisplayName("The Helm chart on a real Kubernetes")
class KubernetesTest {
    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    @DisabledIfEnvironmentVariable(named = "NO_CGROUP_V1", matches = "1", disabledReason = "needs cgroup v1")
    @DisplayName("loses, doubles and reorders no record during the procedures of the guide, and when a zone stops")
    void procedures() throws Exception {
        Process kubernetes = new ProcessBuilder(
                        Programs.file("kubernetes/run"),
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-Xmx512m",
                        Pauses.JVM_OPTION,
                        "-cp",
                        System.getProperty("java.class.path"),
                        Procedures.class.getName())
                .redirectErrorStream(true)
                .start();
        Thread printer = new Thread(() -> kubernetes.inputReader(UTF_8).lines().forEach(System.out::println));
        printer.start();
        try {
            try (OutputStream input = kubernetes.getOutputStream()) {
                input.write((NodeImage.require() + "\n").getBytes(UTF_8));
            }
            assertEquals(0, kubernetes.waitFor(), "the exit code; the output says which step has failed");
        } finally {
            // The script removes Kubernetes on SIGTERM. Process.destroy would also close the pipe of its last words.
            kubernetes.toHandle().destroy();
            kubernetes.waitFor();
            printer.join();
        }
    }
}

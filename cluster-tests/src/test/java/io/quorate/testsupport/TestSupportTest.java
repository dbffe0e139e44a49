/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testsupport;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

@DisplayName("The build")
class TestSupportTest {
    private static final String IS_SAMPLE = "io.quorate.testsupport.TestSupportTest#isSample";

    @TempDir
    Path directory;

    @Test
    @DisplayName("prints the end of a class's output if a test fails, and keeps all output in a file")
    void outputOnFailure() throws IOException {
        Path file = directory.resolve("output");
        ByteArrayOutputStream console = new ByteArrayOutputStream();
        PrintStream out = System.out;
        System.setOut(new PrintStream(console, true, UTF_8));
        try (OutputOnFailure output = new OutputOnFailure(file)) {
            run(Passing.class, output);
            assertEquals("", console.toString(UTF_8));
            run(Failing.class, output);
        } finally {
            System.setOut(out);
        }

        assertTrue(console.toString(UTF_8).contains("last words"));
        assertFalse(console.toString(UTF_8).contains("first words"));
        assertTrue(Files.readString(file).matches("(?s).*all is well.*first words.*last words.*"));
    }

    @Test
    @DisplayName("counts the results, and notes the times of each class")
    void times() throws IOException {
        Path file = directory.resolve("times");
        TestTimes times = new TestTimes(file);
        assertEquals(Optional.empty(), times.summary());

        run(Passing.class, times);

        assertEquals(Optional.of("1 passed, 0 failed, 0 skipped"), times.summary());
        assertTrue(Files.readString(file).matches(" +[0-9.]+ +[0-9.]+ +\\S+Passing\\R"));
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    @DisplayName("fails a test whose fixture listens on a port, unless it has a tag")
    void servers() {
        TestTimes times = new TestTimes(directory.resolve("times"));

        run(Listening.class, times);
        assertEquals(Optional.of("0 passed, 1 failed, 0 skipped"), times.summary());

        run(Tagged.class, times);
        assertEquals(Optional.of("1 passed, 1 failed, 0 skipped"), times.summary());
    }

    private static void run(Class<?> sample, TestExecutionListener listener) {
        LauncherConfig alone = LauncherConfig.builder()
                .enableLauncherSessionListenerAutoRegistration(false)
                .build();
        LauncherFactory.create(alone)
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(selectClass(sample))
                                .enableImplicitConfigurationParameters(false)
                                .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true")
                                .configurationParameter("sample", "true")
                                .build(),
                        listener);
    }

    /** An IDE finds the samples too, and must not run them. */
    static boolean isSample(ExtensionContext context) {
        return context.getConfigurationParameter("sample").isPresent();
    }

    @EnabledIf(IS_SAMPLE)
    static class Passing {
        @Test
        void prints() {
            System.out.println("all is well");
        }
    }

    @EnabledIf(IS_SAMPLE)
    static class Failing {
        @Test
        void prints() {
            System.out.println("first words" + ".".repeat(OutputOnFailure.MAX_PRINTED_BYTES));
            System.err.println("last words");
            fail();
        }
    }

    @EnabledIf(IS_SAMPLE)
    static class Listening {
        @AutoClose
        ServerSocket server;

        @Test
        void listens() throws IOException {
            server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        }
    }

    @Tag("sockets")
    @EnabledIf(IS_SAMPLE)
    static class Tagged extends Listening {}
}

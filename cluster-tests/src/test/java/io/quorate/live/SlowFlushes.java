/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Delays every flush of a process with a preloaded library. Needs Linux and {@code cc}.
 *
 * <p>The injection of {@code strace} does not do: even with {@code --seccomp-bpf} it stops a thread at each system call
 * until that thread's first flush. The event loop never flushes, and would lose 0.1 ms per call.
 */
final class SlowFlushes {
    private static final String SOURCE = """
            #include <errno.h>
            #include <sys/syscall.h>
            #include <time.h>
            #include <unistd.h>

            static int slowly(long call, int file) {
                struct timespec left = {DELAY_MILLIS / 1000, DELAY_MILLIS % 1000 * 1000000L};
                while (nanosleep(&left, &left) != 0 && errno == EINTR) {}
                return syscall(call, file);
            }

            int fsync(int file) { return slowly(SYS_fsync, file); }
            int fdatasync(int file) { return slowly(SYS_fdatasync, file); }
            """;

    private SlowFlushes() {}

    /** Builds the library in the directory, and returns a command that runs the launcher with it. */
    static List<String> around(String launcher, int delayMillis, Path directory) throws IOException {
        Path source = Files.writeString(directory.resolve("slow-flushes.c"), SOURCE);
        Path library = directory.resolve("slow-flushes.so");
        QuorateProcess.Outcome built = QuorateProcess.run(
                List.of("cc", "-shared", "-fPIC", "-DDELAY_MILLIS=" + delayMillis, "-o", library.toString()),
                directory,
                Map.of(),
                Duration.ofMinutes(1),
                source.toString());
        assertEquals(0, built.exitCode(), built::toString);
        return List.of("env", "LD_PRELOAD=" + library, launcher);
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testsupport;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;

/** Adds the listeners to a JVM that Maven has started for tests, and prints that JVM's result in one line. */
public final class BuildSession implements LauncherSessionListener {
    private @Nullable TestTimes times;
    private @Nullable OutputOnFailure output;

    @Override
    public void launcherSessionOpened(LauncherSession session) {
        // An IDE does not set this, and neither does Maven for itself while it looks for tests.
        String reports = System.getProperty("quorate.test-reports");
        if (reports == null) {
            return;
        }
        String suite = System.getProperty("suite", "build");
        String name = ProcessHandle.current().pid() + "-" + suite;
        times = new TestTimes(Path.of(reports, "TIMES-" + name + ".txt"));
        session.getLauncher().registerTestExecutionListeners(times);
        if (!Boolean.getBoolean("quorate.test-output")) {
            output = new OutputOnFailure(Path.of(reports, "OUTPUT-" + name + ".txt"));
            session.getLauncher().registerTestExecutionListeners(output);
        }
    }

    @Override
    public void launcherSessionClosed(LauncherSession session) {
        if (output != null) {
            output.close();
        }
        if (times != null) {
            Path module = Path.of("").toAbsolutePath().getFileName();
            times.summary().ifPresent(summary -> System.out.println(module + ": " + summary));
        }
    }
}

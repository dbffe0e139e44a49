/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;

/**
 * The bounds on pauses in real time. A busy machine breaks any such bound, so the build only prints the pauses. The
 * benchmark {@code tools/pauses} runs the same tests on an idle machine, and fails for a pause above its bound.
 */
public final class Pauses {
    private static final String PROPERTY = "pauses.bounded";

    /** Whether this run is the benchmark. */
    public static final boolean BOUNDED = Boolean.getBoolean(PROPERTY);

    /** Passes the choice on to another JVM. */
    public static final String JVM_OPTION = "-D" + PROPERTY + "=" + BOUNDED;

    private Pauses() {}

    /** Runs the step and notes its time. The step itself must fail if it hangs. */
    public static void measure(String what, Duration bound, Runnable step) {
        long began = System.nanoTime();
        step.run();
        note(what, bound, Duration.ofNanos(System.nanoTime() - began));
    }

    public static void note(String what, Duration bound, Duration pause) {
        String line = what + " took " + pause.toMillis() + " ms; the bound is " + bound.toMillis() + " ms";
        System.out.println(line);
        assertTrue(!BOUNDED || pause.compareTo(bound) < 0, line);
    }
}

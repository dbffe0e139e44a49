/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.server.surroundings;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads from Linux how long the calling thread has waited for a core. One thread only. */
public final class RunQueueDelay {
    public static final Path OF_THIS_THREAD = Path.of("/proc/thread-self/schedstat");

    /** The nanoseconds on a core and those in a run queue, then the number of time slices. */
    private static final Pattern COUNTERS = Pattern.compile("(\\d{1,18}) (\\d{1,18}) \\d+\\s*");

    /** A thread that has hardly run is judged as if it had run this long, so that short waits mean little. */
    private static final long LEAST_RUN_NANOS = 1_000_000;

    private final Path file;
    private long ranNanos;
    private long waitedNanos;

    public RunQueueDelay(Path file) {
        this.file = file;
    }

    /** Returns what {@link io.quorate.node.seam.EventLoop#slowdown} describes. */
    public double slowdown() {
        Matcher counters;
        try {
            counters = COUNTERS.matcher(Files.readString(file));
        } catch (IOException unknown) {
            return 1;
        }
        if (!counters.matches()) {
            return 1;
        }
        long ran = Long.parseLong(counters.group(1)) - ranNanos;
        long waited = Long.parseLong(counters.group(2)) - waitedNanos;
        ranNanos += ran;
        waitedNanos += waited;
        return 1 + (double) waited / Math.max(LEAST_RUN_NANOS, ran);
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.soak;

import io.quorate.sim.coverage.RareState;
import io.quorate.sim.recovery.OperatorRun;
import io.quorate.sim.scenario.Scenario;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Runs many seeds in separate processes. It prints the progress, counts rare states, and minimises the first failing
 * seeds.
 */
public final class Soak {
    /** The maximum number of failures to minimise. */
    private static final int MINIMISED_MAX = 3;

    private static final int PROGRESS_LINES = 50;

    /** The runs that the seeds of a soak stand for. */
    public enum Kind {
        /** Ordinary runs, and those with the operator. */
        MIXED,
        /** See {@link QueueSeeds}. */
        QUEUES,
        /** See {@link LinkSeeds}. */
        LINKS
    }

    /**
     * @param seeds     the number of consecutive seeds
     * @param first     the first seed
     * @param processes the number of parallel processes
     * @param directory receives the scenarios of failures; created if needed
     */
    public record Options(int seeds, long first, int processes, Path directory, Kind kind) {}

    private final Options options;
    private final PrintStream out;
    private final SoakTally tally = new SoakTally();
    private final long startNanos = System.nanoTime();

    private Soak(Options options, PrintStream out) {
        this.options = options;
        this.out = out;
    }

    /**
     * Runs all seeds.
     *
     * @return whether all seeds passed and all expected rare states were reached
     */
    public static boolean run(Options options, PrintStream out) throws IOException, InterruptedException {
        return new Soak(options, out).run();
    }

    private boolean run() throws IOException, InterruptedException {
        ExecutorService threads = Executors.newFixedThreadPool(options.processes());
        try {
            List<Callable<Integer>> workers = new ArrayList<>();
            for (int i = 0; i < options.processes(); i++) {
                int process = i;
                workers.add(() -> runWorker(process));
            }
            for (Future<Integer> worker : threads.invokeAll(workers)) {
                if (exitCodeOf(worker) != 0) {
                    out.println("a worker process failed: some seeds were not run");
                }
            }
        } finally {
            threads.shutdownNow();
        }
        out.println(tally.table());
        out.println(tally.summary(elapsed()));
        minimiseFailures();
        List<RareState> missing = tally.missing(options.kind());
        if (!missing.isEmpty()) {
            out.println("NEVER REACHED: " + missing + ": the simulator does not test these states");
        }
        return tally.failures().isEmpty() && missing.isEmpty() && tally.seeds() == options.seeds();
    }

    private static int exitCodeOf(Future<Integer> worker) throws InterruptedException {
        try {
            return worker.get();
        } catch (ExecutionException e) {
            throw new IllegalStateException("cannot run a process of the soak", e);
        }
    }

    private Duration elapsed() {
        return Duration.ofNanos(System.nanoTime() - startNanos);
    }

    /** Runs one of n worker processes, which gets every n-th seed. Reads its output and returns its exit code. */
    private Integer runWorker(int number) throws IOException, InterruptedException {
        int share = options.seeds() / options.processes() + (number < options.seeds() % options.processes() ? 1 : 0);
        Process process = startJvm(
                SoakWorker.class,
                share,
                Long.toString(options.first() + number),
                Integer.toString(options.processes()),
                Integer.toString(share),
                options.kind().name());
        try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                take(number, line);
            }
            return process.waitFor();
        } finally {
            process.destroy();
        }
    }

    /** Starts a main class in another JVM, with the options that suit this many seeds. */
    public static Process startJvm(Class<?> main, int seeds, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                // Only Linux has huge pages. With less inlining, the compiler is done much sooner.
                "-XX:+IgnoreUnrecognizedVMOptions",
                "-XX:-PrintWarnings",
                "-Xlog:disable",
                "-XX:+UseTransparentHugePages",
                "-XX:FreqInlineSize=50",
                "-XX:InlineSmallCode=1000",
                "-XX:MaxInlineLevel=6",
                // The simulated disks of a seed with many partitions hold more than 512 MiB.
                "-Xmx2g",
                "-Xms1g",
                "-Xmn512m",
                "-XX:MetaspaceSize=256m",
                "-XX:MaxDirectMemorySize=768m",
                // The optimising compiler pays off only after some hundred seeds.
                "-XX:TieredStopAtLevel=" + (seeds < 200 ? 1 : 4),
                "-cp",
                System.getProperty("java.class.path"),
                main.getName()));
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    private synchronized void take(int process, String line) {
        long before = tally.seeds();
        tally.take(process, line);
        if (line.startsWith("failed")) {
            out.println(line);
        }
        long step = Math.max(1, options.seeds() / PROGRESS_LINES);
        if (tally.seeds() / step > before / step) {
            out.println(tally.summary(elapsed()));
        }
    }

    private void minimiseFailures() throws IOException {
        List<SoakTally.Failure> failures = tally.failures();
        for (SoakTally.Failure failure : failures.subList(0, Math.min(MINIMISED_MAX, failures.size()))) {
            boolean hasOperator = OperatorRun.takes(failure.seed());
            Path file = options.directory()
                    .resolve(String.format(
                            Locale.ROOT,
                            "0x%X.%s",
                            failure.seed(),
                            hasOperator || options.kind() != Kind.MIXED ? "timeline" : "scenario"));
            Files.createDirectories(options.directory());
            Files.writeString(
                    file,
                    switch (options.kind()) {
                        case QUEUES -> QueueSeeds.describe(failure.seed());
                        case LINKS -> LinkSeeds.describe(failure.seed());
                        case MIXED ->
                            hasOperator
                                    ? OperatorRun.describe(failure.seed())
                                    : Replay.minimise(Scenario.ofSeed(failure.seed()));
                    });
            out.println("see " + file);
        }
    }
}

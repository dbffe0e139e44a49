/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.peers;

import io.quorate.client.measure.FlushProbe;
import io.quorate.logstore.io.DeviceCounters;
import io.quorate.logstore.io.NioDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** One life of a contender's cluster: it starts on empty directories, takes load, and loses its leader. */
public final class Trial implements AutoCloseable {
    private static final int IN_FLIGHT = 1_000;

    /** Four JVMs compile at the same time, and are far below their speed until they are done. */
    private static final Duration WARM_UP = Duration.ofSeconds(40);

    private static final Duration MEASUREMENT = Duration.ofSeconds(5);

    private static final int QUIET_CHECK_MILLIS = 200;
    private static final int MAX_QUIET_CHECKS = 10;

    /** The waiting nodes count as quiet below this share of one core, all together. */
    private static final double QUIET_CORES = 0.25;

    /**
     * The results of one trial.
     *
     * @param startSeconds   from the start of the processes to the first acknowledgement
     * @param latencyMillis  the median with one record in flight
     * @param failoverMillis the longest latency after the leader is killed
     * @param flushMillis    the disk's own longest flush while the throughput was measured
     */
    record Figures(
            double startSeconds,
            double recordsPerSecond,
            double latencyMillis,
            double failoverMillis,
            double flushMillis) {}

    /** Has a directory for each node, named 1, 2 and 3. Without it, the nodes share one disk. */
    private static final String VOLUMES = System.getProperty("volumes", "");

    /** The words of a command that runs the command of each node, and keeps its process id. */
    private static final List<String> WRAPPER = Stream.of(
                    System.getProperty("wrapper", "").split(" "))
            .filter(word -> !word.isEmpty())
            .toList();

    private final Path directory;
    private final List<ProcessBuilder> commands = new ArrayList<>();
    private final List<Process> nodes = new ArrayList<>();

    public Trial(Path parent) throws IOException {
        directory = Files.createTempDirectory(parent, "comparison").toAbsolutePath();
    }

    /** Starts the nodes, and returns the {@code nanoTime} at which the first one was started. */
    public long start(Nodes contender) throws IOException, InterruptedException {
        for (int node = 1; node <= contender.count(); node++) {
            Path home = Files.createDirectory(homeOf(node));
            List<String> command = new ArrayList<>(WRAPPER);
            command.addAll(contender.prepare(node, home));
            commands.add(new ProcessBuilder(command)
                    .directory(home.toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(directory
                            .resolveSibling("node-" + (contender.basePort() + node) + ".log")
                            .toFile()));
        }
        long start = System.nanoTime();
        for (ProcessBuilder command : commands) {
            nodes.add(command.start());
        }
        return start;
    }

    /** Starts to measure the disk of the nodes. */
    FlushProbe probeDisk() {
        try {
            return FlushProbe.start(directory);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    Path homeOf(int node) {
        return VOLUMES.isEmpty()
                ? directory.resolve("node-" + node)
                : Path.of(VOLUMES, Integer.toString(node)).toAbsolutePath().resolve(directory.getFileName());
    }

    private List<Path> homes() {
        return IntStream.rangeClosed(1, commands.size()).mapToObj(this::homeOf).toList();
    }

    /** The counters of each device that has a node's directory. There are none on tmpfs. */
    Map<String, DeviceCounters> devices() {
        Map<String, DeviceCounters> devices = new TreeMap<>();
        try {
            for (Path home : homes()) {
                new NioDisk().counters(home).ifPresent(counters -> devices.put(counters.device(), counters));
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
        return devices;
    }

    /** Writes out what the page cache still holds for the disks of the nodes. */
    void sync() throws InterruptedException {
        execute(Stream.concat(Stream.of("sync", "-f"), homes().stream().map(Path::toString))
                .toList());
    }

    /** Gives the last log a moment to finish its work in the background. */
    public static void awaitQuiet(List<Trial> clusters) throws InterruptedException {
        for (Trial cluster : clusters) {
            cluster.sync();
        }
        for (int check = 0; check < MAX_QUIET_CHECKS; check++) {
            double before = CodecTrial.cpuSeconds(ProcessHandle.current().children());
            TimeUnit.MILLISECONDS.sleep(QUIET_CHECK_MILLIS);
            double used = CodecTrial.cpuSeconds(ProcessHandle.current().children()) - before;
            if (used < QUIET_CORES * QUIET_CHECK_MILLIS / 1e3) {
                return;
            }
        }
    }

    public Stream<ProcessHandle> processes() {
        return nodes.stream().map(Process::toHandle);
    }

    Figures run(Contender contender) throws IOException, InterruptedException, ExecutionException {
        long start = start(contender);
        try (Contender.Client client = contender.connect("comparison", 1)) {
            Load load = new Load(client);
            load.latenciesMillis(Duration.ZERO);
            double startSeconds = (System.nanoTime() - start) / 1e9;

            // Each load has its own warm-up, because a change of load makes the JVMs compile again.
            load.recordsPerSecond(IN_FLIGHT, WARM_UP);
            double recordsPerSecond;
            double flushMillis;
            try (FlushProbe probe = probeDisk()) {
                recordsPerSecond = load.recordsPerSecond(IN_FLIGHT, MEASUREMENT);
                flushMillis = probe.longestNanos() / 1e6;
            }
            load.latenciesMillis(WARM_UP.dividedBy(4));
            double[] latencies = load.latenciesMillis(MEASUREMENT);

            kill(client.leader());
            double[] afterKill = load.latenciesMillis(Duration.ofSeconds(1));
            return new Figures(
                    startSeconds,
                    recordsPerSecond,
                    latencies[latencies.length / 2],
                    afterKill[afterKill.length - 1],
                    flushMillis);
        }
    }

    public void kill(int node) {
        nodes.get(node - 1).destroyForcibly();
    }

    /** Sends SIGTERM. */
    void stop(int node) {
        nodes.get(node - 1).destroy();
    }

    public void restart(int node) throws InterruptedException {
        if (!nodes.get(node - 1).waitFor(1, TimeUnit.MINUTES)) {
            throw new IllegalStateException("node " + node + " has not ended within a minute");
        }
        try {
            nodes.set(node - 1, commands.get(node - 1).start());
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /** Stops or continues all nodes, with their compilers and timers. */
    void setPaused(boolean paused) throws InterruptedException {
        List<String> command = new ArrayList<>(List.of("kill", paused ? "-STOP" : "-CONT"));
        nodes.forEach(node -> command.add(Long.toString(node.pid())));
        execute(command);
    }

    void setPaused(int node, boolean paused) throws InterruptedException {
        execute(List.of(
                "kill",
                paused ? "-STOP" : "-CONT",
                Long.toString(nodes.get(node - 1).pid())));
    }

    static void execute(List<String> command) throws InterruptedException {
        try {
            if (new ProcessBuilder(command).inheritIO().start().waitFor() != 0) {
                throw new IllegalStateException(String.join(" ", command) + " has failed");
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    void kill() {
        nodes.forEach(node -> node.destroyForcibly().onExit().join());
    }

    /** Kills the nodes and deletes their data. */
    @Override
    public void close() throws IOException {
        kill();
        for (Path home : homes()) {
            deleteTree(home);
        }
        deleteTree(directory);
    }

    private static void deleteTree(Path root) throws IOException {
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}

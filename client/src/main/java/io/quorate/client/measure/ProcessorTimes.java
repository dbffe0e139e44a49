/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.measure;

import io.quorate.client.internal.net.Durations;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The processor time that some processes on this machine have used so far. On Linux it knows each thread's too. */
public final class ProcessorTimes {
    /** Linux counts these times in ticks of USER_HZ, whatever the rate of its timer is (proc_pid_stat(5)). */
    private static final double TICKS_PER_SECOND = 100;

    /** The place of utime among the fields after the name; stime follows it. */
    private static final int USER_TICKS_FIELD = 11;

    /** @param name the first 15 characters, since Linux keeps no more */
    public record ThreadTime(String name, double seconds) {}

    /**
     * The time used between two moments.
     *
     * @param seconds         of all threads, the compilers included
     * @param compilerSeconds of Java's compilers. A long warm-up brings it close to 0.
     * @param threads         the other threads, the busiest first; empty except on Linux
     */
    public record Used(double seconds, double compilerSeconds, List<ThreadTime> threads) {}

    private final Map<Long, Long> millisByPid = new TreeMap<>();
    private final Map<Path, ThreadTime> threads = new TreeMap<>();

    private ProcessorTimes() {}

    public static ProcessorTimes now(List<ProcessHandle> processes) {
        ProcessorTimes times = new ProcessorTimes();
        for (ProcessHandle process : processes) {
            process.info()
                    .totalCpuDuration()
                    .ifPresent(used -> times.millisByPid.put(process.pid(), Durations.millis(used)));
            for (Path task : tasksOf(process)) {
                read(task).ifPresent(thread -> times.threads.put(task, thread));
            }
        }
        return times;
    }

    @SuppressWarnings("MixedMutabilityReturnType")
    private static List<Path> tasksOf(ProcessHandle process) {
        List<Path> found = new ArrayList<>();
        try (DirectoryStream<Path> tasks = Files.newDirectoryStream(Path.of("/proc/" + process.pid() + "/task"))) {
            tasks.forEach(found::add);
            return found;
        } catch (IOException | DirectoryIteratorException notLinuxOrEnded) {
            return List.of();
        }
    }

    private static Optional<ThreadTime> read(Path task) {
        try {
            String stat = Files.readString(task.resolve("stat"), StandardCharsets.ISO_8859_1);
            // A name may contain spaces and brackets.
            int nameEnd = stat.lastIndexOf(')');
            String[] fields = stat.substring(nameEnd + 2).split(" ", -1);
            long ticks = Long.parseLong(fields[USER_TICKS_FIELD]) + Long.parseLong(fields[USER_TICKS_FIELD + 1]);
            return Optional.of(
                    new ThreadTime(stat.substring(stat.indexOf('(') + 1, nameEnd), ticks / TICKS_PER_SECOND));
        } catch (IOException ended) {
            return Optional.empty();
        }
    }

    /** Empty if the times are unknown, or if a process has started or ended in between. */
    public Optional<Used> since(ProcessorTimes begin) {
        if (millisByPid.isEmpty() || !millisByPid.keySet().equals(begin.millisByPid.keySet())) {
            return Optional.empty();
        }
        double compilerSeconds = 0;
        List<ThreadTime> working = new ArrayList<>();
        for (Map.Entry<Path, ThreadTime> thread : threads.entrySet()) {
            String name = thread.getValue().name();
            ThreadTime before = begin.threads.get(thread.getKey());
            double seconds = thread.getValue().seconds() - (before == null ? 0 : before.seconds());
            if (name.startsWith("C1 Compiler") || name.startsWith("C2 Compiler")) {
                compilerSeconds += seconds;
            } else {
                working.add(new ThreadTime(name, seconds));
            }
        }
        working.sort(Comparator.comparingDouble(ThreadTime::seconds).reversed());
        return Optional.of(new Used((totalMillis() - begin.totalMillis()) / 1e3, compilerSeconds, working));
    }

    private long totalMillis() {
        return millisByPid.values().stream().mapToLong(Long::longValue).sum();
    }
}

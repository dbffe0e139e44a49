/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.dev;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Starts a node of a dev cluster: a JVM like this one, on the same class path, that runs {@code quorate server}.
 *
 * @param id         of the node
 * @param configFile its configuration
 * @param log        its output is appended to this file
 * @param heap       for {@code -Xmx}
 * @param jvmOptions more options for its JVM
 */
record NodeProcess(int id, Path configFile, Path log, String heap, List<String> jvmOptions) {
    private static final Set<String> LOGGING = Set.of("QUORATE_LOG_LEVEL", "QUORATE_LOGLEVEL", "QUORATE_LOG_FORMAT");

    /** As in bin/quorate: both compilers start later, and C2 inlines less. */
    private static final List<String> COMPILER_OPTIONS = List.of(
            "-XX:Tier3InvocationThreshold=1000",
            "-XX:Tier3MinInvocationThreshold=500",
            "-XX:Tier3CompileThreshold=10000",
            "-XX:FreqInlineSize=120",
            "-XX:InlineSmallCode=1000",
            "-XX:MaxInlineLevel=15",
            "-XX:Tier4InvocationThreshold=10000",
            "-XX:Tier4MinInvocationThreshold=1200",
            "-XX:Tier4CompileThreshold=30000",
            "-XX:Tier4BackEdgeThreshold=80000");

    private static final int LOG_TAIL_BYTES = 4 << 10;

    Process start() {
        ProcessBuilder builder = new ProcessBuilder(command());
        builder.redirectErrorStream(true);
        builder.redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        Map<String, String> environment = builder.environment();
        environment.keySet().removeIf(name -> !inherits(name));
        // As in bin/quorate for a server: allows large pages for buffers that are written to disk.
        environment.putIfAbsent("GLIBC_TUNABLES", "glibc.malloc.hugetlb=1");
        try {
            return builder.start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Quorate's other variables may belong to another node of the user, and would override this node's file. */
    static boolean inherits(String variable) {
        return LOGGING.contains(variable) || !variable.startsWith("QUORATE_");
    }

    List<String> command() {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.add("-Xmx" + heap);
        command.add("-XX:+UseSerialGC");
        command.add("-XX:+ExitOnOutOfMemoryError");
        command.addAll(COMPILER_OPTIONS);
        command.add("-Xlog:disable");
        command.add("-Djava.locale.providers=SPI");
        command.add("-Dio.grpc.netty.shaded.io.netty.leakDetection.level=disabled");
        command.add("-Dio.grpc.netty.shaded.io.netty.jfr.enabled=false");
        command.add("--enable-native-access=ALL-UNNAMED");
        command.add("--sun-misc-unsafe-memory-access=allow");
        String archive = System.getProperty("quorate.cds");
        if (archive != null) {
            command.add("-XX:SharedArchiveFile=" + archive);
        }
        command.addAll(jvmOptions);
        command.add("-cp");
        command.add(System.getProperty("java.class.path"));
        command.add("io.quorate.cli.Main");
        command.add("server");
        command.add("--config");
        command.add(configFile.toString());
        return command;
    }

    /** The last lines of its output. */
    List<String> lastLines(int count) {
        try {
            byte[] bytes = Files.readAllBytes(log);
            int from = Math.max(0, bytes.length - LOG_TAIL_BYTES);
            List<String> lines = new String(bytes, from, bytes.length - from, java.nio.charset.StandardCharsets.UTF_8)
                    .lines()
                    .toList();
            return lines.subList(Math.max(0, lines.size() - count), lines.size());
        } catch (IOException e) {
            return List.of();
        }
    }
}

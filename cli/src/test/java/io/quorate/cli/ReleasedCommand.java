/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.cli.base.LoopbackPorts;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Runs the {@code quorate} command of a build in one directory, each time in a new process. */
final class ReleasedCommand {
    /** A node on free ports of the loopback interface. */
    static final class Node implements AutoCloseable {
        private final Process process;
        private final String address;

        private Node(Process process, String address) {
            this.process = process;
            this.address = address;
        }

        /** The address for clients: {@code host:port}. */
        String address() {
            return address;
        }

        /** Stops the node as an operator does, and returns its exit code. */
        int stop() throws InterruptedException {
            process.destroy();
            return process.waitFor();
        }

        @Override
        public void close() {
            process.destroyForcibly();
        }
    }

    /** A node that lives for seconds gains nothing from the optimising compiler, and pays for it. */
    static final String QUICK_COMPILER = "-XX:TieredStopAtLevel=1";

    /** The user {@code nobody} and its group have this number on every Linux. */
    private static final int NOBODY = 65_534;

    private final String launcher;
    private final Path directory;
    private final List<String> asUser;
    /** The value of {@code QUORATE_CDS}. */
    private final String archive;

    private ReleasedCommand(Path launcher, Path directory, List<String> asUser, String archive) {
        this.launcher = launcher.toAbsolutePath().toString();
        this.directory = directory;
        this.asUser = asUser;
        this.archive = archive;
    }

    /**
     * Runs the command of the source tree, with the build's archive of classes.
     *
     * @param directory its working directory, which also gets its data
     */
    ReleasedCommand(Path launcher, Path directory) {
        this(launcher, directory, List.of(), "auto");
    }

    /**
     * Runs the command of a release as an ordinary user: the one that runs the tests or, if that is root, {@code nobody}.
     * If that is impossible, the test is skipped. It makes no archive of classes, which would slow the tests down.
     *
     * @param directory gets this user as its owner
     */
    static ReleasedCommand asOrdinaryUser(Path launcher, Path directory) throws IOException {
        if (!Files.getAttribute(directory, "unix:uid").equals(0)) {
            return new ReleasedCommand(launcher, directory, List.of(), "off");
        }
        assumeTrue(
                Files.isExecutable(Path.of("/usr/bin/setpriv")),
                "the tests run as root, and there is no setpriv to run the command as an ordinary user");
        Files.setAttribute(directory, "unix:uid", NOBODY);
        // JUnit closes its directory above to other users.
        Files.setPosixFilePermissions(directory.getParent(), PosixFilePermissions.fromString("rwxr-xr-x"));
        return new ReleasedCommand(
                launcher,
                directory,
                List.of("/usr/bin/setpriv", "--reuid=" + NOBODY, "--regid=" + NOBODY, "--clear-groups"),
                "off");
    }

    /** Runs the command, checks that it succeeds, and returns its output. */
    String run(String... arguments) throws IOException, InterruptedException {
        return run(Map.of(), arguments);
    }

    String run(Map<String, String> environment, String... arguments) throws IOException, InterruptedException {
        Process process = start(environment, arguments);
        try (InputStream output = process.getInputStream()) {
            String text = new String(output.readAllBytes(), StandardCharsets.UTF_8);
            assertEquals(0, process.waitFor(), text);
            return text;
        }
    }

    Process start(String... arguments) throws IOException {
        return start(Map.of(), arguments);
    }

    private Process start(Map<String, String> environment, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(asUser);
        command.add(launcher);
        command.addAll(List.of(arguments));
        ProcessBuilder builder =
                new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true);
        builder.environment().keySet().removeIf(name -> name.startsWith("QUORATE_") || name.startsWith("XDG_"));
        builder.environment().put("HOME", directory.toString());
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().put("QUORATE_CDS", archive);
        builder.environment().putAll(environment);
        return builder.start();
    }

    /** Starts a node, and returns when it is up. */
    Node startNode(Path configuration) throws IOException, InterruptedException {
        run("cluster", "init", "quorate-data");
        List<Integer> ports = LoopbackPorts.check(List.of(0, 0));
        String address = LoopbackPorts.HOST + ":" + ports.get(0);
        Process process = start(
                Map.of("QUORATE_JAVA_OPTS", QUICK_COMPILER),
                "server",
                "--config",
                configuration.toAbsolutePath().toString(),
                "--set=client.listen=" + address,
                "--set=cluster.nodes=1@" + LoopbackPorts.HOST + ":" + ports.get(1));
        StringBuilder said = new StringBuilder();
        BufferedReader output = process.inputReader(StandardCharsets.UTF_8);
        for (String line = output.readLine(); line != null; line = output.readLine()) {
            if (line.contains(" is up: ")) {
                return new Node(process, address);
            }
            said.append(line).append('\n');
        }
        return fail("the node has ended:\n" + said);
    }
}

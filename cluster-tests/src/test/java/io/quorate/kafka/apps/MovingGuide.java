/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.apps;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.client.Tls;
import io.quorate.kafka.clients.Driver;
import io.quorate.live.ShippedLauncher;
import io.quorate.manual.CodeBlock;
import io.quorate.testkit.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Runs the blocks of a guide for moving. Only the addresses of the two clusters differ from the page. */
final class MovingGuide {
    /** The factor that all time limits get on a busy machine. */
    private static final int PATIENCE = Integer.getInteger("live.patience", 1);

    private final List<CodeBlock> blocks;
    private final List<CodeBlock> notRun;
    private final Path directory;
    private final Path bin;
    private final String kafka;
    private final TestCluster quorate;

    /** Takes the blocks that the page about Kafka leaves to this suite. Its verbs have a default timeout of 10 s. */
    MovingGuide(String suite, Path directory, String kafka, TestCluster quorate) throws IOException {
        this("kafka.md", 10, suite, directory, kafka, quorate);
    }

    /** @param timeoutSeconds the longest default of {@code --timeout} among the page's verbs */
    MovingGuide(String page, int timeoutSeconds, String suite, Path directory, String kafka, TestCluster quorate)
            throws IOException {
        this.directory = directory;
        this.kafka = kafka;
        this.quorate = quorate;
        blocks = CodeBlock.of(Path.of("../docs/guides", page)).stream()
                .filter(block -> block.notRun().orElse("").contains("the suite " + suite + " runs it"))
                .toList();
        notRun = new ArrayList<>(blocks);
        bin = Files.createDirectory(directory.resolve("bin"));
        script(
                "quorate",
                List.of(ShippedLauncher.in(directory).toString()),
                "--timeout=" + timeoutSeconds * PATIENCE + "s");
    }

    /** Puts a command on the path of the blocks. */
    void script(String name, List<String> command, String... lastOptions) throws IOException {
        String words = command.stream().map(word -> "'" + word + "'").collect(Collectors.joining(" "));
        Files.writeString(
                bin.resolve(name), "#!/bin/sh\nexec " + words + " \"$@\" " + String.join(" ", lastOptions) + "\n");
        Files.setPosixFilePermissions(bin.resolve(name), PosixFilePermissions.fromString("rwx------"));
    }

    /** Starts the one block that begins with these words. */
    Driver start(String firstWords) throws IOException {
        List<CodeBlock> found = blocks.stream()
                .filter(block -> block.text().startsWith(firstWords))
                .toList();
        assertEquals(1, found.size(), () -> "blocks that begin with " + firstWords);
        notRun.removeAll(found);
        String commands = found.get(0)
                .text()
                .replace("kafka-1.example:9092", kafka)
                .replace("log-1.example:9092,log-2.example:9092,log-3.example:9092", quorate.kafkaAddress());
        assertFalse(commands.contains(".example"), commands);
        return start(found.get(0).language(), commands);
    }

    private Driver start(String language, String commands) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                "env",
                "--chdir=" + directory,
                "PATH=" + bin + ":" + System.getenv("PATH"),
                "JAVA_HOME=" + System.getProperty("java.home"),
                "QUORATE_BOOTSTRAP=" + quorate.uri(),
                // The launcher takes the archive of classes that the build has made, and can make no other.
                "XDG_CACHE_HOME=" + directory.resolve("missing")));
        command.addAll(loginOfAdministrator());
        command.addAll(
                language.equals("python")
                        ? List.of("python", "-c", commands)
                        : List.of("bash", "-euo", "pipefail", "-c", commands));
        return Driver.inProcess(command);
    }

    private List<String> loginOfAdministrator() {
        if (quorate.clientConfig().tls().isEmpty()) {
            return List.of();
        }
        Tls tls = quorate.clientConfig("admin").tls().orElseThrow();
        return List.of(
                "QUORATE_CA_FILE=" + tls.caFile().orElseThrow(),
                "QUORATE_CERT_FILE=" + tls.identity().orElseThrow().certFile(),
                "QUORATE_KEY_FILE=" + tls.identity().orElseThrow().keyFile());
    }

    /** Runs a block to its end, and returns the lines that it has printed. It must succeed. */
    List<String> run(String firstWords) throws IOException {
        return outputOf(start(firstWords));
    }

    /** As {@link #run}, for a command that is no block of the page. */
    List<String> runCommand(String command) throws IOException {
        return outputOf(start("sh", command));
    }

    private static List<String> outputOf(Driver shell) {
        try (shell) {
            shell.finish();
            return shell.output().stream().map(Driver.Line::text).toList();
        }
    }

    List<CodeBlock> notRun() {
        return notRun;
    }
}

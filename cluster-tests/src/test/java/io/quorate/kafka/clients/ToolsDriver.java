/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.clients;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Properties;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.common.utils.internals.Exit;

/** Drives Kafka's command-line tools. It calls their main methods as the scripts do, but several in one JVM. */
public final class ToolsDriver {
    private static final BufferedReader IN = new BufferedReader(new InputStreamReader(System.in, UTF_8));

    private final JavaOptions options;

    private ToolsDriver(JavaOptions options) {
        this.options = options;
    }

    public static void main(String[] arguments) throws IOException, ReflectiveOperationException {
        ToolsDriver driver = new ToolsDriver(new JavaOptions(List.of(arguments)));
        switch (arguments[0]) {
            case "produce" -> driver.produce();
            case "consume" -> driver.consume();
            default -> driver.administer();
        }
    }

    private void produce() throws IOException, ReflectiveOperationException {
        run(
                "ConsoleProducer",
                options.producer(),
                "--topic",
                options.get("topic"),
                "--reader-property",
                "parse.key=true",
                "--reader-property",
                "key.separator= ");
    }

    private void consume() throws IOException, ReflectiveOperationException {
        // As Ctrl-C does: the tool's shutdown hook closes the consumer.
        new Thread(() -> {
                    IN.lines().forEach(line -> {});
                    Exit.exit(0);
                })
                .start();
        List<String> arguments = new ArrayList<>(List.of("--topic", options.get("topic")));
        for (String property :
                List.of("print.partition=true", "print.offset=true", "print.key=true", "key.separator= ")) {
            arguments.addAll(List.of("--formatter-property", property));
        }
        run("consumer.ConsoleConsumer", options.consumer(), arguments.toArray(String[]::new));
    }

    private void administer() throws IOException, ReflectiveOperationException {
        Exit.setExitProcedure((status, message) -> {
            if (status != 0) {
                Runtime.getRuntime().halt(status);
            }
        });
        for (String line = IN.readLine(); line != null; line = IN.readLine()) {
            System.out.println(command(line.split(" ", -1)));
        }
    }

    private String command(String[] words) throws IOException, ReflectiveOperationException {
        String groups = "consumer.group.ConsumerGroupCommand";
        return switch (words[0]) {
            case "create" -> change("TopicCommand", "--create", "--topic", words[1], "--partitions", words[2]);
            case "grow" -> change("TopicCommand", "--alter", "--topic", words[1], "--partitions", words[2]);
            case "partitions" -> find("PartitionCount: (\\d+)", "TopicCommand", "--describe", "--topic", words[1]);
            case "end" -> find(":0:(\\d+)", "GetOffsetShell", "--topic", words[1]);
            case "set" ->
                change("ConfigCommand", "--alter", "--topic", words[1], "--add-config", words[2] + "=" + words[3]);
            case "get" -> find("(?m)^ +" + words[2] + "=(\\S+)", "ConfigCommand", "--describe", "--topic", words[1]);
            case "groups" -> find("(\\S+)", groups, "--list");
            case "committed" -> find(words[2] + " +0 +(\\d+)", groups, "--describe", "--group", words[1]);
            case "delete" -> change("TopicCommand", "--delete", "--topic", words[1]);
            case "allow" ->
                change(
                        "AclCommand",
                        "--add",
                        "--producer",
                        "--allow-principal",
                        "User:" + words[1],
                        "--topic",
                        words[2]);
            case "rules" -> find("operation=(\\w+)", "AclCommand", "--list", "--topic", words[1]);
            case "revoke" -> change("AclCommand", "--remove", "--force", "--topic", words[1]);
            case "state" -> find("(?m)^" + words[1] + "\\s.*\\s(\\w+)\\s*$", "TransactionsCommand", "list");
            case "participants" ->
                find("Ongoing\\s.*\\s(\\S+)", "TransactionsCommand", "describe", "--transactional-id", words[1]);
            case "abort" ->
                change(
                        "TransactionsCommand",
                        "abort",
                        "--topic",
                        words[1],
                        "--partition",
                        "0",
                        "--start-offset",
                        words[2]);
            case "run" -> find("(\\S+)", words[1], Arrays.copyOfRange(words, 2, words.length));
            default -> throw new IllegalArgumentException(words[0]);
        };
    }

    private String change(String tool, String... arguments) throws IOException, ReflectiveOperationException {
        output(tool, arguments);
        return "done";
    }

    /** Returns the first group of each match in the tool's output. */
    private String find(String pattern, String tool, String... arguments)
            throws IOException, ReflectiveOperationException {
        return Pattern.compile(pattern)
                .matcher(output(tool, arguments))
                .results()
                .map(match -> match.group(1))
                .collect(Collectors.joining(" "));
    }

    /** The output goes to the errors too, since some tools print their failures there. */
    private String output(String tool, String... arguments) throws IOException, ReflectiveOperationException {
        PrintStream out = System.out;
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        System.setOut(new PrintStream(printed, true, UTF_8) {
            @Override
            public void write(byte[] bytes, int from, int length) {
                super.write(bytes, from, length);
                System.err.write(bytes, from, length);
            }
        });
        run(tool, options.connection(), arguments);
        System.setOut(out);
        return printed.toString(UTF_8);
    }

    private void run(String tool, Properties config, String... arguments)
            throws IOException, ReflectiveOperationException {
        Path file = Files.createTempFile("kafka-tools", ".properties");
        file.toFile().deleteOnExit();
        try (Writer writer = Files.newBufferedWriter(file)) {
            config.store(writer, null);
        }
        List<String> all = new ArrayList<>(
                List.of("--bootstrap-server", options.get("bootstrap"), "--command-config", file.toString()));
        all.addAll(List.of(arguments));
        Class.forName("org.apache.kafka.tools." + tool)
                .getMethod("main", String[].class)
                .invoke(null, (Object) all.toArray(String[]::new));
    }
}

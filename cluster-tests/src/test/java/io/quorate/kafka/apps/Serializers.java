/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.apps;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.quorate.cli.Main;
import io.quorate.cli.base.CliContext;
import io.quorate.cli.output.Terminal;
import io.quorate.kafka.clients.Programs;
import io.quorate.testkit.TestCluster;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Lets the command and Confluent's serializers for Python and JavaScript read each other's records. */
final class Serializers {
    /** @param options of append */
    private record Case(String name, String options, String json) {}

    private static final String DECIMAL = "confluent/type/decimal.proto";
    private static final String FIRST = "{\"id\":9007199254740990,\"total\":{\"amount\":\"-123456789012345678.90\"}";
    private static final String LINE = "{\"item\":\"tea\",\"count\":0}";

    /** Both programs have the same records, in the types of their languages. */
    private static final List<Case> CASES = List.of(
            new Case("avro-1", "--schema avro-value@1", FIRST + "}"),
            new Case("avro-2", "--schema avro-value", FIRST + """
                    ,"at":"2026-03-01T12:00:00.500Z","day":"2026-03-01","note":"é",\
                    "codes":[{"int":7},{"string":"7"},null],"weight":"Infinity"}"""),
            new Case(
                    "protobuf-order",
                    "--schema LANGUAGE-value --message Order",
                    """
                    {"id":"18446744073709551615","total":{"amount":"12.30"},"at":"2026-03-01T12:00:00.500Z",\
                    "lines":[""" + LINE + "],\"weights\":{\"a\":0.1},\"firm\":0}"),
            new Case("protobuf-line", "--schema LANGUAGE-value --message Order.Line", LINE),
            new Case("json-order", "--schema json-value", "{\"id\":7,\"to\":{\"zip\":\"0123\"}}"));

    private final TestCluster cluster;
    private final URI registry;
    private final Path directory;

    Serializers(TestCluster cluster, URI registry, Path directory) {
        this.cluster = cluster;
        this.registry = registry;
        this.directory = directory;
    }

    void exchangeRecords() throws IOException, InterruptedException {
        // Python has another name for the file of Confluent's decimal. JavaScript cannot load its own, and gets a copy.
        exchangeRecords("python", conda("python"), "serializers.py", "confluent/types/decimal.proto");
        exchangeRecords("javascript", "node", "serializers.js", "shop/decimal.proto");
    }

    private void exchangeRecords(String language, String program, String script, String decimal)
            throws IOException, InterruptedException {
        generateCode(decimal);
        assertDecodes(language, serializers(program, script, List.of()));

        String topic = "to-" + language;
        cluster.createTopic(topic, 1);
        CASES.forEach(each -> quorate(
                "[" + each.json() + "]",
                "append " + topic + " " + each.options().replace("LANGUAGE", language)));
        List<String> written = new ArrayList<>();
        for (String line : quorate("", "read " + topic + " -o json").lines().toList()) {
            JsonObject record = JsonParser.parseString(line).getAsJsonObject();
            byte[] value = record.has("value")
                    ? record.get("value").getAsString().getBytes(UTF_8)
                    : Base64.getDecoder().decode(record.get("valueBase64").getAsString());
            written.add(CASES.get(written.size()).name() + "=" + HexFormat.of().formatHex(value));
        }
        serializers(program, script, written);
    }

    private void generateCode(String decimal) throws IOException, InterruptedException {
        Files.createDirectories(directory.resolve(decimal).getParent());
        try (InputStream in = getClass().getResourceAsStream("/io/quorate/schemas/" + DECIMAL)) {
            Files.copy(in, directory.resolve(decimal));
        }
        for (String file : List.of("shop/order.proto", "shop/money.proto")) {
            String text = Files.readString(Path.of(Programs.file("schema-registry/schemas/" + file)));
            Files.createDirectories(directory.resolve(file).getParent());
            Files.writeString(directory.resolve(file), text.replace(DECIMAL, decimal));
        }
        run(
                conda("protoc"),
                Stream.of(
                        "-I" + directory,
                        "--python_out=" + directory,
                        "--descriptor_set_out=" + directory.resolve("descriptors"),
                        "--include_imports",
                        "shop/order.proto",
                        "shop/money.proto"));
    }

    /** @param printed a line with name and bytes for each record */
    private void assertDecodes(String topic, String printed) {
        cluster.createTopic(topic, 1);
        String records = printed.lines()
                .map(line -> Base64.getEncoder().encodeToString(HexFormat.of().parseHex(line.split(" ")[1])))
                .map(base64 -> "{\"valueBase64\":\"" + base64 + "\"}\n")
                .collect(Collectors.joining());
        quorate(records, "append " + topic + " --input json");

        assertEquals(
                CASES.stream().map(Case::json).toList(),
                quorate("", "read " + topic + " --decode").lines().toList(),
                topic);
    }

    private String serializers(String program, String script, List<String> written)
            throws IOException, InterruptedException {
        Stream<String> start =
                Stream.of(Programs.file("schema-registry/" + script), registry.toString(), directory.toString());
        return run(program, Stream.concat(start, written.stream()));
    }

    private static String conda(String program) {
        return Programs.file("schema-registry/target/conda/bin/" + program);
    }

    private String run(String program, Stream<String> arguments) throws IOException, InterruptedException {
        Path out = directory.resolve("out.txt");
        Path err = directory.resolve("err.txt");
        ProcessBuilder command = new ProcessBuilder(
                        Stream.concat(Stream.of(program), arguments).toList())
                .redirectOutput(out.toFile())
                .redirectError(err.toFile());
        command.environment().put("no_proxy", "*");
        Process process = command.start();
        try {
            assertTrue(process.waitFor(5, TimeUnit.MINUTES), program + " hangs");
        } finally {
            process.destroyForcibly();
        }
        assertEquals(0, process.exitValue(), Files.readString(err));
        return Files.readString(out);
    }

    private String quorate(String input, String line) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        InputStream in = new ByteArrayInputStream(input.getBytes(UTF_8));
        Terminal terminal = new Terminal(in, out, new PrintStream(err, true, UTF_8), false, false, false);
        Map<String, String> variables = Map.of("QUORATE_SCHEMAS_REGISTRY", registry.toString());
        String[] arguments = (line + " --timeout 60s --bootstrap " + cluster.uri()).split(" ");

        assertEquals(0, Main.run(new CliContext(terminal, variables, directory), arguments), () -> err.toString(UTF_8));
        assertEquals("", err.toString(UTF_8));
        return out.toString(UTF_8);
    }
}

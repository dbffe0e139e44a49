/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.manual;

import static io.quorate.manual.MonitoringFiles.ALERTS;
import static io.quorate.manual.MonitoringFiles.DIRECTORY;
import static io.quorate.manual.MonitoringFiles.all;
import static io.quorate.manual.MonitoringFiles.read;
import static io.quorate.manual.MonitoringFiles.texts;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.quorate.kafka.clients.Programs;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("The files for monitoring")
@Timeout(300)
class MonitoringFilesTest {
    private static final Path CASES = DIRECTORY.resolve("alerts.test.yaml");
    private static final Pattern LABEL = Pattern.compile("\\$labels\\.(\\w+)");

    private record Ran(int exitCode, String output) {}

    @TestFactory
    @DisplayName("give each alert a severity, a summary, and a remedy that the manual has")
    Stream<DynamicTest> remedies() {
        return forEachAlert(alert -> {
            assertTrue(Set.of("critical", "warning").contains(text(alert, "severity")));
            assertFalse(text(alert, "summary").isBlank());
            URI remedy =
                    URI.create("http://localhost:7600/console/").relativize(URI.create(text(alert, "runbook_url")));
            assertTrue(
                    Pages.anchors(Pages.ROOT.resolve(remedy.getPath())).contains(remedy.getFragment()),
                    "no such heading");
        });
    }

    @TestFactory
    @DisplayName("have a case for each alert in which it is quiet, and fires with the labels that its texts use")
    Stream<DynamicTest> cases() {
        List<JsonElement> cases = items(read(CASES), "tests");
        return forEachAlert(alert -> {
            String name = text(alert, "alert");
            JsonElement found = cases.stream()
                    .filter(one -> texts(one, "alertname").contains(name))
                    .findFirst()
                    .orElseThrow(() -> new AssertionError(CASES + " has no case"));

            assertEquals(List.of(), items(found, "exp_alerts"));
            assertTrue(text(found, "expr").contains("alertname=\"" + name + "\", alertstate=\"firing\""));
            String labels = text(found, "labels");
            LABEL.matcher(alert.toString())
                    .results()
                    .forEach(used -> assertTrue(labels.contains(used.group(1) + "="), used.group()));
        });
    }

    /** Each case gets only the alerts that it names, because promtool evaluates every rule for every minute of a case. */
    @Test
    @Tag("monitoring")
    @DisplayName("have alerts that promtool accepts, and that pass these cases in it")
    void promtool(@TempDir Path directory) throws Exception {
        List<JsonElement> alerts = items(read(ALERTS), "rules");
        JsonObject cases = read(CASES).getAsJsonObject();
        List<String> command = new ArrayList<>(List.of("promtool", "test", "rules"));
        for (JsonElement one : items(cases, "tests")) {
            List<JsonElement> named = alerts.stream()
                    .filter(alert -> one.toString().contains(text(alert, "alert")))
                    .toList();
            Path folder = Files.createTempDirectory(directory, text(named.get(0), "alert"));
            Files.writeString(folder.resolve(ALERTS.getFileName()), "groups: [{name: quorate, rules: " + named + "}]");
            cases.add("tests", new Gson().toJsonTree(List.of(one)));
            command.add(Files.writeString(folder.resolve(CASES.getFileName()), cases.toString())
                    .toString());
        }

        Ran checked = run(List.of("promtool", "check", "rules", ALERTS.toString()));
        Ran tested = run(command);

        assertEquals(0, checked.exitCode(), checked.output());
        assertEquals(0, tested.exitCode(), tested.output());
    }

    @Test
    @Tag("monitoring")
    @DisplayName("have dashboards that fit Grafana's schema, while copies with one mistake do not")
    void schema(@TempDir Path directory) throws Exception {
        Map<String, List<String>> mistakes = Map.of(
                "unknown-field.json", List.of("\"gridPos\"", "\"gridPosition\""),
                "unknown-field-of-query.json", List.of("\"legendFormat\"", "\"legend\""),
                "missing-field.json", List.of("\"iconColor\": \"orange\",", ""),
                "wrong-type.json", List.of("\"min\": 0", "\"min\": \"0\""),
                "wrong-constant.json", List.of("\"absolute\"", "\"exact\""));
        List<String> command = new ArrayList<>(List.of("node", Programs.file("grafana-schema/check.js")));
        MonitoringFiles.dashboards().forEach(file -> command.add(file.toString()));
        String sound = Files.readString(DIRECTORY.resolve("dashboards/cluster.json"));
        for (Map.Entry<String, List<String>> mistake : mistakes.entrySet()) {
            String flawed =
                    sound.replace(mistake.getValue().get(0), mistake.getValue().get(1));
            command.add(Files.writeString(directory.resolve(mistake.getKey()), flawed)
                    .toString());
        }

        Ran ran = run(command);

        Set<String> refused =
                ran.output().lines().map(line -> line.replaceFirst(":.*", "")).collect(Collectors.toSet());
        assertEquals(mistakes.keySet(), refused, ran.output());
        assertEquals(3, MonitoringFiles.dashboards().size());
    }

    @Test
    @Tag("monitoring")
    @DisplayName("have a compose profile whose files exist, and whose ports are on loopback")
    void compose() throws Exception {
        String file = DIRECTORY.resolveSibling("docker-compose.yml").toString();
        Ran ran = run(List.of("docker-compose", "-f", file, "--profile", "monitoring", "config"));
        assertEquals(0, ran.exitCode(), ran.output());

        JsonElement written = read(Path.of(file));
        for (String name : List.of("prometheus", "grafana")) {
            JsonElement service = all(written, name).findFirst().orElseThrow();
            assertTrue(ran.output().contains(text(service, "image")), ran.output());
            items(service, "ports")
                    .forEach(port -> assertTrue(port.getAsString().startsWith("127.0.0.1:"), name));
            items(service, "volumes").stream()
                    .map(volume -> volume.getAsString().replaceFirst(":.*", ""))
                    .filter(source -> source.startsWith("./"))
                    .forEach(source -> assertTrue(Files.exists(DIRECTORY.resolveSibling(source)), source));
        }
    }

    private static Stream<DynamicTest> forEachAlert(Consumer<JsonElement> check) {
        List<JsonElement> alerts = items(read(ALERTS), "rules");
        assertFalse(alerts.isEmpty());
        return alerts.stream().map(alert -> DynamicTest.dynamicTest(text(alert, "alert"), () -> check.accept(alert)));
    }

    private static List<JsonElement> items(JsonElement tree, String field) {
        return all(tree, field)
                .flatMap(list -> list.getAsJsonArray().asList().stream())
                .toList();
    }

    private static String text(JsonElement tree, String field) {
        List<String> found = texts(tree, field);
        assertEquals(1, found.size(), field);
        return found.get(0);
    }

    private static Ran run(List<String> command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        return new Ran(process.waitFor(), output);
    }
}

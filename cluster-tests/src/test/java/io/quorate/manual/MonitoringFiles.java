/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.manual;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/** Reads the alerts and dashboards in {@code deploy/monitoring}. */
public final class MonitoringFiles {
    public static final Path DIRECTORY = Pages.ROOT.resolve("deploy/monitoring");
    public static final Path ALERTS = DIRECTORY.resolve("alerts.yaml");

    private MonitoringFiles() {}

    public static List<Path> dashboards() {
        return Pages.files(name -> name.endsWith(".json")).stream()
                .filter(file -> file.startsWith(DIRECTORY))
                .toList();
    }

    /** Reads YAML, and so JSON too. */
    public static JsonElement read(Path file) {
        return new Gson()
                .toJsonTree(
                        new Load(LoadSettings.builder().build()).loadFromString(String.join("\n", Pages.lines(file))));
    }

    /** Returns the values of all fields with this name, at any depth. */
    public static Stream<JsonElement> all(JsonElement tree, String field) {
        if (tree.isJsonArray()) {
            return tree.getAsJsonArray().asList().stream().flatMap(item -> all(item, field));
        }
        return tree.isJsonObject()
                ? tree.getAsJsonObject().entrySet().stream()
                        .flatMap(entry -> entry.getKey().equals(field)
                                ? Stream.of(entry.getValue())
                                : all(entry.getValue(), field))
                : Stream.empty();
    }

    public static List<String> texts(JsonElement tree, String field) {
        return all(tree, field).map(JsonElement::getAsString).toList();
    }
}

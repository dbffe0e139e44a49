/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.bundle;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import io.quorate.cli.output.Json;
import java.time.Instant;
import java.util.List;

/**
 * The first thing to read in a bundle: when it was made, whose parts it has, and what it lacks.
 *
 * @param nodes       the ids of the nodes that gave their view
 * @param directories the ids of the nodes whose data directory was read
 * @param missing     a sentence for each node or part that the bundle lacks, with the reason
 */
public record Manifest(
        String version, Instant time, List<Integer> nodes, List<Integer> directories, List<String> missing) {
    /** Rises only with a change that an older reader would misunderstand. Further parts and members are none. */
    static final int FORMAT = 1;

    static final String NAME = "bundle.json";

    String toJson() {
        return Json.write(Json.object(
                "format", FORMAT,
                "version", version,
                "time", time.toString(),
                "nodes", nodes,
                "directories", directories,
                "missing", missing));
    }

    static int formatOf(JsonObject json) {
        return member(json, "format").getAsInt();
    }

    static Manifest of(JsonObject json) {
        return new Manifest(
                member(json, "version").getAsString(),
                Instant.parse(member(json, "time").getAsString()),
                ids(json, "nodes"),
                ids(json, "directories"),
                list(json, "missing").stream().map(JsonElement::getAsString).toList());
    }

    private static List<Integer> ids(JsonObject json, String name) {
        return list(json, name).stream().map(JsonElement::getAsInt).toList();
    }

    private static List<JsonElement> list(JsonObject json, String name) {
        return member(json, name).getAsJsonArray().asList();
    }

    private static JsonElement member(JsonObject json, String name) {
        JsonElement member = json.get(name);
        if (member == null) {
            throw new JsonParseException("it lacks " + name);
        }
        return member;
    }
}

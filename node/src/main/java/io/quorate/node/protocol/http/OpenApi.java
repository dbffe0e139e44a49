/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.http;

import static io.quorate.node.protocol.http.json.Schemas.object;

import io.quorate.node.protocol.http.json.Schemas;
import io.quorate.node.protocol.http.json.Shape;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/** Describes all routes and pages in OpenAPI 3.0. */
final class OpenApi {
    private static final Map<String, Object> STRING = Map.of("type", "string");
    private static final String CONVENTIONS =
            "Any node takes any request. Numbers of 64 bits are strings; requests may also give them as numbers."
                    + " Bytes are text in `key` and `value`, or base64 in `keyBase64` and `valueBase64`. The comments in the .proto files explain each field.";

    private final Schemas schemas = new Schemas();
    private final Map<String, Map<String, Object>> paths = new LinkedHashMap<>();

    private OpenApi() {}

    static Map<String, Object> describe(String version) {
        OpenApi api = new OpenApi();
        Routes.ALL.forEach(api::addRoute);
        Stream.of(Page.values()).forEach(api::addPage);
        Object logins = object(
                "token",
                object("type", "http", "scheme", "bearer"),
                "password",
                object("type", "http", "scheme", "basic"));
        return object(
                "openapi",
                "3.0.3",
                "info",
                object("title", "Quorate", "version", version, "description", CONVENTIONS),
                "paths",
                api.paths,
                "security",
                // The empty choice is for client certificates, and for clusters whose security is off.
                List.of(object("token", List.of()), object("password", List.of()), object()),
                "components",
                object("schemas", api.schemas.named(), "securitySchemes", logins));
    }

    /** The summary of each method and path. */
    static Map<String, Object> index() {
        Map<String, Object> index = object();
        Routes.ALL.forEach(route -> index.put(route.method() + " " + route.path(), route.summary()));
        Stream.of(Page.values()).forEach(page -> index.put("GET " + page.path, page.summary));
        return index;
    }

    private void addPage(Page page) {
        Object schema = page.contentType.equals(Exchange.JSON) ? object("type", "object") : STRING;
        add("GET", page.path, page.operation, page.summary, content("Success.", page.contentType, schema));
    }

    private void addRoute(Route route) {
        Object output = schemas.of(route.output());
        Object success =
                switch (route.kind()) {
                    case UNARY, APPEND -> content("Success.", Exchange.JSON, output);
                    case LINES ->
                        content(
                                "One record per line. After a failure the last line is a Refusal, and the connection is cut.",
                                RecordStream.LINES,
                                output);
                    case EVENTS ->
                        content(
                                "Each event without a name has a ReadRecord. The others are `watermarks`, `refusal` and `end`.",
                                RecordStream.EVENTS,
                                STRING);
                };
        Map<String, Object> operation = add(route.method(), route.path(), route.name(), route.summary(), success);
        operation.put("parameters", parameters(route));
        if (route.hasBody()) {
            Map<String, Object> body = content("Unknown fields are refused.", Exchange.JSON, schemas.of(route.input()));
            body.put("required", true);
            operation.put("requestBody", body);
        }
    }

    private Map<String, Object> add(String method, String path, String name, String summary, Object success) {
        Object responses = object("200", success, "default", content("A refusal.", Exchange.JSON, refusal()));
        Map<String, Object> operation = object("operationId", name, "summary", summary, "responses", responses);
        paths.computeIfAbsent(path, first -> object()).put(method.toLowerCase(Locale.ROOT), operation);
        return operation;
    }

    private List<Object> parameters(Route route) {
        List<Object> parameters = new ArrayList<>();
        for (String name : route.variables()) {
            Object schema = schemas.of(Shape.of(route.input().message()).field(name, ""));
            parameters.add(object("name", name, "in", "path", "required", true, "schema", schema));
        }
        if (!route.hasBody()) {
            for (Shape.Field field : route.input().fields()) {
                parameters.add(object("name", field.name(), "in", "query", "schema", schemas.of(field)));
            }
        }
        if (route.kind() == Route.Kind.APPEND) {
            parameters.add(header(KeyedAppend.HEADER, "A retry with the same key gets the first answer."));
        } else if (route.kind() == Route.Kind.EVENTS) {
            parameters.add(header(RecordStream.LAST_EVENT_ID, "Continues after the event with this id."));
        }
        return parameters;
    }

    private static Object header(String name, String description) {
        return object("name", name, "in", "header", "description", description, "schema", STRING);
    }

    private Object refusal() {
        Map<String, Object> fields = object("reason", STRING, "message", STRING);
        fields.put("retryable", object("type", "boolean"));
        fields.put("metadata", object("type", "object", "additionalProperties", STRING));
        List<String> required = List.copyOf(fields.keySet());
        fields.put("retryMs", object("type", "integer"));
        Object error = object("type", "object", "required", required, "properties", fields);
        return schemas.define(
                "Refusal",
                object("type", "object", "required", List.of("error"), "properties", object("error", error)));
    }

    private static Map<String, Object> content(String description, String type, Object schema) {
        return object("description", description, "content", object(type, object("schema", schema)));
    }
}

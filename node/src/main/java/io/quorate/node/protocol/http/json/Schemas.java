/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.http.json;

import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;

/** Describes shapes as schemas of OpenAPI 3.0, and collects the named schemas to which they refer. */
public final class Schemas {
    private final Map<String, Object> named = new TreeMap<>();

    /** A JSON object that keeps the order of these names and values. */
    public static Map<String, Object> object(Object... namesAndValues) {
        Map<String, Object> object = new LinkedHashMap<>();
        for (int at = 0; at < namesAndValues.length; at += 2) {
            object.put((String) namesAndValues[at], namesAndValues[at + 1]);
        }
        return object;
    }

    public Map<String, Object> named() {
        return named;
    }

    /** Keeps a schema under a name, and returns a reference to it. */
    public Map<String, Object> define(String name, Map<String, Object> schema) {
        Object earlier = named.put(name, schema);
        if (earlier != null && !earlier.equals(schema)) {
            throw new IllegalStateException("two different schemas are called " + name);
        }
        return object("$ref", "#/components/schemas/" + name);
    }

    public Map<String, Object> of(Shape shape) {
        Map<String, Object> properties = object();
        shape.fields().forEach(field -> properties.put(field.name(), of(field)));
        return define(shape.message().getName(), object("type", "object", "properties", properties));
    }

    public Map<String, Object> of(Shape.Field field) {
        FieldDescriptor proto = field.proto();
        if (Shape.isMap(proto)) {
            return object(
                    "type",
                    "object",
                    "additionalProperties",
                    of(Shape.of(proto.getMessageType()).field("value", "")));
        }
        Map<String, Object> single =
                switch (proto.getJavaType()) {
                    case MESSAGE -> of(Shape.of(proto.getMessageType()));
                    case ENUM ->
                        object(
                                "type",
                                "string",
                                "enum",
                                proto.getEnumType().getValues().stream()
                                        .map(EnumValueDescriptor::getName)
                                        .toList());
                    case BOOLEAN -> object("type", "boolean");
                    case INT -> object("type", "integer");
                    case FLOAT, DOUBLE -> object("type", "number");
                    case LONG -> object("type", "string", "pattern", "^-?[0-9]+$");
                    case STRING, BYTE_STRING ->
                        field.base64() ? object("type", "string", "format", "byte") : object("type", "string");
                };
        if (field.nullFlag() != null) {
            single.put("nullable", true);
        }
        return proto.isRepeated() ? object("type", "array", "items", single) : single;
    }
}

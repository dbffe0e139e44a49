/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.schemas;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.node.config.SchemasConfig;
import io.quorate.node.protocol.schemas.Payload;
import io.quorate.node.protocol.schemas.SchemaException;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** Fetches schemas with their references from a registry with Confluent's API. One thread at a time. */
final class Registry {
    /** For one answer. */
    static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** No further reference is asked for after this time. */
    private static final Duration WHOLE = Duration.ofSeconds(30);

    record Version(int id, Source source) {}

    private final RegistryCalls calls;
    private final Duration timeout;

    Registry(SchemasConfig config, Duration timeout) {
        this.calls = new RegistryCalls(config);
        this.timeout = timeout;
    }

    /** Each context of a registry has its own ids. The registry picks the context that has the id under the subject. */
    Source fetch(Payload.Named schema) {
        JsonNode answer = schema.isGuid()
                ? calls.get("/schemas/guids/" + schema.id(), "schema " + schema.id(), timeout)
                : byId(schema.id(), schema.subject());
        String subject = answer.path("subject").asText();
        if (!schema.isGuid() && !subject.isEmpty() && !subject.equals(contextOf(subject) + schema.subject())) {
            requireOneMeaning(schema, answer.path("schema").asText());
        }
        return new Fetch().sourceOf(answer, subject);
    }

    private JsonNode byId(String id, String subject) {
        return calls.get(
                "/schemas/ids/" + id + "?subject=" + URLEncoder.encode(subject, UTF_8), "schema " + id, timeout);
    }

    /** For an id that the topic's subject lacks, the registry answers from its default context, which may be the wrong one. */
    private void requireOneMeaning(Payload.Named schema, String text) {
        List<String> contexts = found(() -> calls.json("/contexts", "list of contexts", timeout)).stream()
                .flatMap(JsonNode::valueStream)
                .map(JsonNode::asText)
                .filter(context -> !context.equals("."))
                .toList();
        Limits.require(contexts.size(), Limits.REFERENCES, "contexts to choose from");
        for (String context : contexts) {
            if (found(() -> byId(schema.id(), ":" + context + ":"))
                    .filter(other -> !other.path("schema").asText().equals(text))
                    .isPresent()) {
                throw SchemaException.invalid(
                        "its id means another schema in the context " + context + ", and no subject " + schema.subject()
                                + " tells which is meant; register it under that subject");
            }
        }
    }

    private static Optional<JsonNode> found(Supplier<JsonNode> call) {
        try {
            return Optional.of(call.get());
        } catch (SchemaException failure) {
            if (failure.kind() == SchemaException.Kind.NOT_FOUND) {
                return Optional.empty();
            }
            throw failure;
        }
    }

    /** The beginning of a subject that names its context, such as {@code :.shop:}; empty for the default context. */
    private static String contextOf(String subject) {
        String context = subject.startsWith(":.") ? subject.substring(0, subject.indexOf(':', 1) + 1) : "";
        return context.equals(":.:") ? "" : context;
    }

    Version fetch(String subject, String version) {
        JsonNode answer = version(subject, version, "");
        if (!answer.path("id").isInt() || answer.path("id").intValue() <= 0) {
            throw SchemaException.invalid("the schema registry gives " + subject + " no id of 31 bits");
        }
        // A client that encrypts fields would read the plain ones as damaged, and they would be stored for all to see.
        if (!answer.at("/ruleSet/domainRules").isEmpty()
                || !answer.at("/ruleSet/encodingRules").isEmpty()) {
            throw SchemaException.invalid(
                    subject + " has rules, such as the encryption of fields; only Confluent's serializers apply them");
        }
        int id = answer.path("id").intValue();
        return new Version(id, new Fetch().sourceOf(answer, subject));
    }

    private JsonNode version(String subject, String version, String query) {
        // A proxy would resolve dots, also encoded ones, and so reach another path with the login.
        if (subject.isEmpty() || List.of(subject.split("[/\\\\;]", -1)).contains("..") || subject.equals(".")) {
            throw SchemaException.invalid("\"" + subject + "\" is no subject");
        }
        Limits.require(subject.length(), 4L * Limits.NAME_CHARS, "characters in a subject");
        String path = "/subjects/" + URLEncoder.encode(subject, UTF_8).replace("+", "%20") + "/versions/" + version;
        return calls.get(
                path + query,
                (version.equals("latest") ? "subject " : "version " + version + " of ") + subject,
                timeout);
    }

    /** Collects the references of one schema. */
    private final class Fetch {
        private final long startNanos = System.nanoTime();

        /** By version and subject. A text is empty while its own references are fetched. */
        private final Map<String, Optional<String>> fetched = new HashMap<>();

        private final Map<String, String> byName = new LinkedHashMap<>();
        private long chars;

        Source sourceOf(JsonNode answer, String subject) {
            Source.Format format = Source.Format.of(answer.path("schemaType").asText("AVRO"));
            return new Source(format, textOf(answer, subject), new Texts(byName));
        }

        private String textOf(JsonNode answer, String subject) {
            String text = answer.path("schema").asText();
            chars += text.length();
            Limits.require(chars, Limits.SCHEMA_CHARS, "characters");
            Limits.require(answer.path("references").size(), Limits.REFERENCES, "references");
            // The rest of the answer is not kept while the references are fetched.
            List<Reference> references = answer.path("references")
                    .valueStream()
                    .map(json -> Reference.of(json, subject))
                    .toList();
            ((ObjectNode) answer).removeAll();
            for (Reference reference : references) {
                chars += reference.name().length() + reference.subject().length();
                Limits.require(chars, Limits.SCHEMA_CHARS, "characters");
            }
            for (Reference reference : references) {
                byName.putIfAbsent(reference.name(), textOf(reference));
                Limits.require(byName.size(), Limits.REFERENCES, "references");
            }
            return text;
        }

        private String textOf(Reference reference) {
            String key = reference.version() + "/" + reference.subject();
            Optional<String> known = fetched.putIfAbsent(key, Optional.empty());
            if (known != null) {
                return known.orElseThrow(() -> SchemaException.invalid(reference.subject() + " refers to itself"));
            }
            Limits.require(fetched.size(), Limits.REFERENCES, "references");
            if (System.nanoTime() - startNanos > WHOLE.toNanos()) {
                throw new SchemaException(
                        SchemaException.Kind.UNAVAILABLE,
                        "the schema registry has not sent all references within " + WHOLE.toSeconds() + " s");
            }
            // Old records still need a version that was deleted softly.
            String text =
                    textOf(version(reference.subject(), reference.version(), "?deleted=true"), reference.subject());
            fetched.put(key, Optional.of(text));
            return text;
        }
    }

    private record Reference(String name, String subject, String version) {
        /** A subject without a context is in that of the schema which refers to it. */
        static Reference of(JsonNode json, String parent) {
            String subject = json.path("subject").asText();
            int version = json.path("version").asInt();
            return new Reference(
                    json.path("name").asText(),
                    contextOf(subject).isEmpty() ? contextOf(parent) + subject : subject,
                    version < 0 ? "latest" : Integer.toString(version));
        }
    }

    private record Texts(Map<String, String> byName) implements Source.References {
        @Override
        public Optional<String> find(String name) {
            return Optional.ofNullable(byName.get(name));
        }

        @Override
        public Collection<String> all() {
            return new LinkedHashSet<>(byName.values());
        }
    }
}

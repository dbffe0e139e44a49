/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.schemas;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.quorate.node.config.SchemasConfig;
import io.quorate.node.protocol.schemas.Decoder;
import io.quorate.node.protocol.schemas.Encoder;
import io.quorate.node.protocol.schemas.Payload;
import io.quorate.node.protocol.schemas.SchemaException;
import io.quorate.testsupport.StandInRegistry;
import io.quorate.v1.Decoded;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("sockets")
@DisplayName("A decoder with a registry")
class RegistryDecoderTest {
    private static final Duration PATIENT = Duration.ofMinutes(2);

    @AutoClose
    private final StandInRegistry registry = new StandInRegistry();

    private long nanos;
    private SchemasConfig config = new SchemasConfig(registry.url(), Optional.empty(), Optional.empty());
    private Decoder decoder = decoder(PATIENT);

    private Decoder decoder(Duration timeout) {
        return new RegistryDecoder(new Registry(config, timeout), 1 << 20, () -> nanos);
    }

    /** The int 7 of Avro. */
    private static Payload seven(int id) {
        return seven("orders", id);
    }

    private static Payload seven(String topic, int id) {
        return new Payload(
                topic, false, ByteString.fromHex(String.format(Locale.ROOT, "00%08x0e", id)), Optional.empty());
    }

    private String read(int id) {
        Decoded decoded = decoder.decode(seven(id)).orElseThrow();
        return decoded.hasJson() ? decoded.getJson() : decoded.getError();
    }

    private String failure(int id) {
        SchemaException failure = assertThrows(SchemaException.class, () -> read(id));
        return failure.kind() + " "
                + failure.getMessage().replace(registry.url().toString(), "URL");
    }

    @Test
    @DisplayName("asks once for a schema and for each of its references, and again for an unknown id after a second")
    void keeps() {
        registry.add(
                1,
                "a%2Fb",
                "AVRO",
                "{\"type\":\"record\",\"name\":\"A\",\"fields\":[{\"name\":\"a\",\"type\":\"int\"}]}");
        registry.add(
                2,
                "b",
                "AVRO",
                "{\"type\":\"record\",\"name\":\"B\",\"fields\":[{\"name\":\"b\",\"type\":\"A\"}]}",
                "A a/b 1");
        assertTrue(read(3).endsWith("has no schema 3"));
        registry.add(3, "c", "AVRO", "\"B\"", "B b 2", "A a/b 1");

        assertTrue(read(3).endsWith("has no schema 3"));
        nanos += Duration.ofSeconds(1).toNanos();
        assertTrue(decoder.atOnce(seven(3)).isEmpty());
        assertEquals("{\"b\":{\"a\":7}}", read(3));
        assertTrue(decoder.atOnce(seven(3)).orElseThrow().get().orElseThrow().hasJson());

        assertEquals(
                List.of(
                        "GET /schemas/ids/3",
                        "GET /schemas/ids/3",
                        "GET /subjects/b/versions/2",
                        "GET /subjects/a%2Fb/versions/1"),
                registry.requests());
    }

    /** The id 1 is a Click in the default context, and an Order in the context .shop, where it refers to the subject money. */
    private void addContexts() {
        String click = """
                {"subject": "clicks-value", "schema": "{\\"type\\":\\"record\\",\\"name\\":\\"Click\\",\\"fields\\":[{\\"name\\":\\"x\\",\\"type\\":\\"int\\"}]}"}""";
        String order = """
                {"subject": ":.shop:orders-value", "schema": "\\"Money\\"", "references": [{"name": "Money", "subject": "money", "version": 2}]}""";
        registry.handle(
                "/schemas/ids/1",
                call -> StandInRegistry.reply(
                        call,
                        200,
                        List.of("subject=orders-value", "subject=:.shop:")
                                        .contains(call.getRequestURI().getQuery())
                                ? order
                                : click));
        String money = "{\"type\":\"record\",\"name\":\"Money\",\"fields\":[{\"name\":\"%s\",\"type\":\"int\"}]}";
        registry.add(2, "money", "AVRO", money.replace("%s", "euros"));
        registry.add(2, "%3A.shop%3Amoney", "AVRO", money.replace("%s", "cents"));
    }

    @Test
    @DisplayName("takes a schema and its references from the context that has the topic's subject")
    void contexts() {
        addContexts();

        assertEquals(
                "{\"x\":7}", decoder.decode(seven("clicks", 1)).orElseThrow().getJson());
        assertEquals(
                "{\"cents\":7}",
                decoder.decode(seven("orders", 1)).orElseThrow().getJson());
    }

    @Test
    @DisplayName("decodes a record whose topic has no subject only if its id has one meaning in all contexts")
    void withoutSubject() {
        addContexts();
        registry.answer("/contexts", "[\".\"]");
        assertEquals(
                "{\"x\":7}", decoder.decode(seven("copies", 1)).orElseThrow().getJson());

        registry.answer("/contexts", "[\".\", \".shop\"]");
        Decoded doubtful = decoder.decode(seven("letters", 1)).orElseThrow();

        assertTrue(doubtful.getError().contains("means another schema in the context .shop"), doubtful.toString());
    }

    @Test
    @DisplayName("doubts the URL if a 404 lacks the code of a missing schema")
    void wrongPath() {
        registry.handle("/schemas/ids/1", call -> StandInRegistry.reply(call, 404, "{\"error_code\":404}"));

        assertTrue(read(1).endsWith("is this the URL of Confluent's API?"), read(1));
    }

    @Test
    @DisplayName("finds a schema by the GUID in a header")
    void guid() {
        registry.answer("/schemas/guids/00010203-0405-0607-0809-0a0b0c0d0eff", "{\"schema\":\"\\\"int\\\"\"}");
        Optional<ByteString> header = Optional.of(ByteString.fromHex("01000102030405060708090a0b0c0d0eff"));

        assertEquals(
                "7",
                decoder.decode(new Payload("orders", true, ByteString.fromHex("0e"), header))
                        .orElseThrow()
                        .getJson());
    }

    @Test
    @DisplayName("goes on with known schemas while the registry fails, and does not ask it for each record")
    void outage() {
        registry.add(1, "a", "AVRO", "\"int\"");
        read(1);
        registry.handle("/schemas/ids/1", call -> StandInRegistry.reply(call, 503, "{}"));
        nanos += Duration.ofHours(1).toNanos();

        assertEquals("7", read(1));
        assertEquals("UNAVAILABLE the schema registry at URL answers with status 503 for the schema 1", failure(2));
        assertEquals(2, registry.requests().size());

        registry.add(2, "b", "AVRO", "\"int\"");
        nanos += Duration.ofSeconds(5).toNanos();
        assertEquals("7", read(2));
    }

    @Test
    @DisplayName("still asks for other schemas if the registry fails at one")
    void oneFails() {
        registry.handle("/schemas/ids/1", call -> StandInRegistry.reply(call, 500, "{}"));
        registry.add(2, "b", "AVRO", "\"int\"");

        assertTrue(failure(1).startsWith("FAILED "));
        assertEquals("7", read(2));
    }

    @Test
    @DisplayName("gives up on an answer that never ends, or that is too large")
    void endless() {
        registry.handle("/schemas/ids/1", call -> call.sendResponseHeaders(200, 0));
        registry.answer("/schemas/ids/2", " ".repeat(3 << 20));

        assertTrue(read(2).contains("has sent more than 2097152 bytes"), read(2));
        decoder = decoder(Duration.ofMillis(100));
        assertEquals("UNAVAILABLE the schema registry at URL has not answered in time", failure(1));
    }

    @Test
    @DisplayName("calls no other address for a redirect, a $ref, a $schema, an import or a subject, and no other path")
    void otherAddresses() {
        try (StandInRegistry other = new StandInRegistry()) {
            String url = other.url() + "/schemas/ids/1";
            other.add(1, "a", "AVRO", "\"int\"");
            registry.add(1, "import", "PROTOBUF", "import \"" + url + "\"; message M {}");
            registry.add(2, "ref", "JSON", "{\"$ref\":\"" + url + "\"}");
            registry.add(3, "dialect", "JSON", "{\"$schema\":\"" + url + "\"}");
            registry.add(4, "subject", "AVRO", "\"int\"", "A " + url + " 1");
            registry.add(5, "dots", "AVRO", "\"int\"", "A ../../admin 1");
            registry.handle("/schemas/ids/6", call -> {
                call.getResponseHeaders().add("Location", url);
                StandInRegistry.reply(call, 307, "{}");
            });

            assertTrue(read(1).contains("not among its references"), read(1));
            for (String subject : List.of("ref", "dialect")) {
                Encoder encoder = new Library().encoder(config, subject, "latest", Optional.empty());
                assertThrows(SchemaException.class, () -> encoder.encode("1", Encoder.Form.JSON));
            }
            assertTrue(read(4).contains("has no version 1 of http://"), read(4));
            assertTrue(read(5).contains("is no subject"), read(5));
            assertTrue(failure(6).contains("redirects, which is not followed"));
            assertEquals(List.of(), other.requests());
        }
    }

    @Test
    @DisplayName("refuses references that form a circle, or are too many")
    void references() {
        registry.add(1, "s1", "AVRO", "\"int\"", "A s1 1");
        for (int id = 2; id < 110; id++) {
            registry.add(id, "s" + id, "AVRO", "\"int\"", "A" + id + " s" + (id + 1) + " " + (id + 1));
        }

        assertEquals("schema 1 is unusable: s1 refers to itself", read(1));
        assertEquals("schema 2 is unusable: it has more than 100 references, which is the limit", read(2));
    }

    @Test
    @DisplayName("takes a login file that comes late or is renewed, and never repeats the login")
    void login(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("login");
        config = new SchemasConfig(registry.url(), Optional.of(file), Optional.empty());
        decoder = decoder(PATIENT);
        registry.requireLogin("Basic " + Base64.getEncoder().encodeToString("ann:right".getBytes(UTF_8)));
        registry.add(9, "a", "AVRO", "\"int\"");

        assertTrue(failure(1).contains("cannot be read (NoSuchFileException)"));
        Files.writeString(file, "hunter2");
        assertEquals(
                "DENIED the file with the schema registry's login must have one line: name:password, or Bearer TOKEN",
                failure(2));
        Files.writeString(file, "Bearer hunter2\n");
        assertEquals("DENIED the schema registry at URL refuses the login", failure(3));
        Files.writeString(file, "\uFEFFann:right\r\n");
        assertEquals("7", read(9));
    }

    @Test
    @DisplayName("encodes nothing for a subject whose rules may encrypt fields")
    void rules() {
        registry.answer(
                "/subjects/a/versions/latest",
                "{\"id\":1,\"schema\":\"\\\"int\\\"\",\"ruleSet\":{\"domainRules\":[{\"type\":\"ENCRYPT\"}]}}");

        String reason = assertThrows(
                        SchemaException.class, () -> new Library().encoder(config, "a", "latest", Optional.empty()))
                .getMessage();

        assertTrue(reason.contains("has rules"), reason);
        assertFalse(registry.requests().stream().anyMatch(request -> !request.startsWith("GET ")));
    }
}

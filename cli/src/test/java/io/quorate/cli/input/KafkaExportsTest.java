/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.input;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.quorate.cli.output.TextBytes;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

@DisplayName("--input json")
class KafkaExportsTest {
    private static final String KCAT = "{'topic':'t','partition':0,'offset':7,'tstype':'create','ts':1700,'broker':1,";
    private static final String RPK = "'timestamp':1700,'partition':0,'offset':7}\n";

    /** @param bytes a character for each byte, with ' for each quote */
    private static Reading read(String bytes) {
        return Reading.of(bytes.replace('\'', '"').getBytes(ISO_8859_1), List.of("--input=json"));
    }

    /** Timestamp, key, value and headers of each record. */
    private static List<String> shown(Reading reading) {
        assertEquals("", reading.refusal());
        return reading.records().stream()
                .map(record -> record.timestampMillis() + " "
                        + TextBytes.quoted(record.key().orElse(null)) + " " + TextBytes.quoted(record.value()) + " "
                        + record.headers().stream()
                                .map(header -> header.name() + "="
                                        + TextBytes.quoted(header.hasValue() ? header.value() : null))
                                .toList())
                .map(line -> line.replace('"', '\''))
                .toList();
    }

    @Test
    @DisplayName("reads what kcat -J writes, with the bytes that it leaves as they are")
    void kcat() {
        Reading reading = read(KCAT + "'headers':['h','1','h','\377','none',null],'key':'k','payload':'\303\244\\n'}\n"
                + KCAT + "'key':'\\u0000\350','payload':'\360\237\230\200\360\237\\\\\200'}\n"
                + KCAT + "'key':null,'payload':null}\n");

        assertEquals(
                List.of(
                        "1700 'k' 'ä\\n' [h='1', h=base64:/w==, none=null]",
                        "1700 base64:AOg= base64:8J+YgPCfXIA= []",
                        "1700 null null []"),
                shown(reading));
    }

    @Test
    @DisplayName("reads what rpk topic consume writes, and warns that a missing value is a tombstone")
    void rpk() {
        Reading reading = read("{\n 'topic':'t',\n 'key':'k',\n 'value':'\\u003c\\\\ufffd',\n"
                + " 'headers':[{'key':'h','value':'1'}],\n" + RPK + "{'topic':'t'," + RPK);

        assertEquals(List.of("1700 'k' '<\\\\ufffd' [h='1']", "1700 null null []"), shown(reading));
        assertTrue(reading.warnings().get(0).contains("tombstone"), reading::toString);
    }

    @Test
    @DisplayName("keeps a header without a value apart from an empty one")
    void headerWithoutValue() {
        assertEquals(
                List.of("-1 null 'a' [h=null]"), shown(read("{'value':'a','headers':[{'name':'h','value':null}]}")));
    }

    static Stream<Arguments> lossy() {
        return Stream.of(
                arguments("{'topic':'t','value':'\\ufffd'," + RPK, "kcat -J, which keeps their bytes"),
                arguments("{'topic':'t','value_size':3," + RPK, "without --meta-only"),
                arguments(KCAT + "'key':null,'payload':null,'payload_error':'no schema'}", "could not decode"),
                arguments(KCAT + "'key':null,'payload':{'decoded':1}}", "payload that is no string"),
                arguments(KCAT + "'headers':['h'],'payload':''}", "header without a name or a value"),
                arguments("{'payload':'a','unit':'kg'}", "unknown field"),
                arguments("{'value':'J\374rgen'}", "is not UTF-8: it has the byte 0xfc"));
    }

    @ParameterizedTest(name = "{1}")
    @MethodSource("lossy")
    @DisplayName("refuses an export that has lost bytes, or of which a copy would lose some")
    void refused(String bytes, String cause) {
        Reading reading = read(bytes);

        assertTrue(reading.refusal().contains(cause), reading::toString);
    }
}

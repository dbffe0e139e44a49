/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.quorate.live.Pauses;
import io.quorate.testkit.TestCluster;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;

@Tag("kafka")
@DisplayName("The Kafka port")
class KafkaPortTest {
    private static TestCluster cluster;

    @BeforeAll
    static void start() {
        cluster = TestCluster.start(1);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    @DisplayName("answers requests that were sent together, in their order")
    void order() {
        try (RawClient client = new RawClient(cluster.kafkaAddress())) {
            int[] versions = client.versionsOf(ApiMessageType.API_VERSIONS);
            for (int version : versions) {
                client.send(new ApiVersionsRequestData(), version);
            }

            for (int version : versions) {
                assertEquals(0, client.receive(ApiVersionsResponseData.class).errorCode(), "version " + version);
            }
        }
    }

    static Stream<Arguments> badInput() {
        return Stream.of(
                arguments("a negative length", hex("ffffffff")),
                arguments("a length of 2 GiB", hex("7fffffff")),
                arguments("a frame that is too short for a header", hex("00000002")),
                arguments("an unknown API, before the rest of its frame", hex("00100000" + "7fff0000")),
                arguments("an API of the groups of Streams", hex("00000040" + "00580000")),
                arguments("a version from the future", hex("00000040" + "00030063")),
                arguments("a large ApiVersions before a login", hex("00100000" + "00120000")),
                arguments("two billion topics", hex("0000000e" + "00030001" + "00000001" + "ffff" + "7fffffff")),
                arguments("a client id beyond its frame", hex("0000000a" + "00120000" + "00000001" + "7fff")),
                arguments("TLS", hex("16030100f5")),
                arguments("gRPC", "PRI * HTTP/2.0\r\n".getBytes(US_ASCII)));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("badInput")
    @DisplayName("closes a connection at once, and goes on serving others, after")
    void refuses(String what, byte[] bytes) {
        ListAppender<ILoggingEvent> warnings = new ListAppender<>();
        warnings.start();
        Logger logger = (Logger) LoggerFactory.getLogger("io.quorate.kafka.wire");
        Level usual = logger.getLevel();
        logger.setLevel(Level.WARN);
        logger.addAppender(warnings);
        try (RawClient other = new RawClient(cluster.kafkaAddress());
                RawClient client = new RawClient(cluster.kafkaAddress())) {
            client.write(bytes);

            Pauses.measure(
                    "the end of the connection", Duration.ofSeconds(8), () -> assertTrue(client.isClosedByNode()));
            assertFalse(warnings.list.toString().contains("and then nothing"), "it was closed only for its silence");
            assertServed(other);
        } finally {
            logger.detachAppender(warnings);
            logger.setLevel(usual);
        }
    }

    @Test
    @DisplayName("logs why it refuses a group's name, because librdkafka does not show the reason")
    void longGroupName() {
        ListAppender<ILoggingEvent> warnings = new ListAppender<>();
        warnings.start();
        Logger logger = (Logger) LoggerFactory.getLogger("io.quorate.kafka.groups");
        Level usual = logger.getLevel();
        logger.setLevel(Level.WARN);
        logger.addAppender(warnings);
        try (RawClient client = new RawClient(cluster.kafkaAddress())) {
            var answer = client.call(
                    new FindCoordinatorRequestData().setKey("g".repeat(300)), 2, FindCoordinatorResponseData.class);

            assertEquals(Errors.INVALID_GROUP_ID.code(), answer.errorCode());
            assertTrue(
                    warnings.list.toString().contains("group name has 300 bytes; give 1 to 255"),
                    warnings.list::toString);
        } finally {
            logger.detachAppender(warnings);
            logger.setLevel(usual);
        }
    }

    @Test
    @DisplayName("tells an HTTP client which port to use")
    void http() throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + cluster.kafkaAddress() + "/health"))
                .build();

        HttpResponse<String> response = HttpClient.newHttpClient().send(request, BodyHandlers.ofString());

        assertEquals(400, response.statusCode());
        assertTrue(response.body().contains("http.listen"), response.body());
    }

    @Test
    @DisplayName("serves others while frames that promise 4 GiB together stay unfinished")
    void falseLengths() {
        List<RawClient> liars = Stream.generate(() -> new RawClient(cluster.kafkaAddress()))
                .limit(256)
                .toList();
        try (RawClient other = new RawClient(cluster.kafkaAddress())) {
            liars.forEach(liar -> liar.write(hex("01000000" + "00030001" + "00000001" + "ffff")));

            assertServed(other);
        } finally {
            liars.forEach(RawClient::close);
        }
    }

    private static void assertServed(RawClient client) {
        assertEquals(
                0,
                client.call(new ApiVersionsRequestData(), 3, ApiVersionsResponseData.class)
                        .errorCode());
    }

    private static byte[] hex(String digits) {
        return HexFormat.of().parseHex(digits);
    }

    @Test
    @DisplayName("tells a client with a newer ApiVersions, in version 0, which versions it has")
    void newerClient() {
        try (RawClient client = new RawClient(cluster.kafkaAddress())) {
            byte[] frame = client.frameOf(new ApiVersionsRequestData(), 5);
            ByteBuffer.wrap(frame).putShort(6, (short) 99);

            client.write(frame);

            ByteBuffer answer = ByteBuffer.wrap(client.readFrame()).position(Integer.BYTES);
            ApiVersionsResponseData response = new ApiVersionsResponseData(new ByteBufferAccessor(answer), (short) 0);
            assertEquals(Errors.UNSUPPORTED_VERSION.code(), response.errorCode());
            assertEquals(
                    5,
                    response.apiKeys()
                            .find(ApiMessageType.API_VERSIONS.apiKey())
                            .maxVersion());
        }
    }
}

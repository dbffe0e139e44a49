/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.Main;
import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.output.Terminal;
import io.quorate.client.ClientConfig;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.ReadConsistency;
import io.quorate.client.ReaderConfig;
import io.quorate.client.TopicOptions;
import io.quorate.client.TopicReader;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestClusterConfig;
import io.quorate.testkit.TestNode;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The only replica of partition 0 is on the node that is cut off, so that node can serve all that it knows of. */
@Tag("sockets")
@DisplayName("A read of a whole topic, at a node that was cut off before the topic got its second partition,")
@Timeout(120)
class WholeTopicTest {
    private static final String TOPIC = "wide";

    private static TestCluster cluster;
    private static TestNode cutOff;
    /** Has written both partitions. */
    private static String token;

    @BeforeAll
    static void growWithoutOneNode() {
        cluster = TestCluster.start(TestClusterConfig.ofNodes(3).withHttp());
        cluster.client().admin().createTopic(TOPIC, 1, 1);
        append(cluster.client(), 0);
        cutOff = cluster.leader(TOPIC, 0);
        try (QuorateClient client = onlyAtCutOffNode(Duration.ofMinutes(1))) {
            assertEquals(1, count(client, ReaderConfig.fromStart().withMaxStaleness(Duration.ofHours(1))));
        }
        // A client asks the metadata leader for descriptions. This node must have proved its own list too.
        HttpRequest fresh = HttpRequest.newBuilder(
                        cutOff.httpUri().resolve("/v1/topics/" + TOPIC + "?maxStalenessMs=0"))
                .build();
        HttpClient http = HttpClient.newHttpClient();
        Await.until(
                "the node has a current list",
                Duration.ofMinutes(1),
                () -> http.sendAsync(fresh, HttpResponse.BodyHandlers.discarding())
                                .join()
                                .statusCode()
                        == 200);
        cutOff.isolate();
        try (QuorateClient writer =
                QuorateClient.connect(cluster.registryLeader().address())) {
            writer.admin().alterTopic(TOPIC, 2, TopicOptions.NONE);
            append(writer, 1);
            token = writer.session().token();
        }
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static void append(QuorateClient client, int partition) {
        try (Producer producer = client.producer(TOPIC, ProducerConfig.DEFAULT.withPartition(partition))) {
            producer.send(LogRecord.of(new byte[] {'a'})).join();
        }
    }

    private static QuorateClient onlyAtCutOffNode(Duration timeout) {
        return QuorateClient.connect(
                ClientConfig.of(cutOff.address()).withForwarding(true).withRequestTimeout(timeout));
    }

    private static int count(QuorateClient client, ReaderConfig config) {
        int records = 0;
        try (TopicReader reader = client.reader(TOPIC, config)) {
            while (!reader.isFinished()) {
                records += reader.poll(Duration.ofSeconds(1)).size();
            }
        }
        return records;
    }

    @ParameterizedTest(name = "{0}")
    @EnumSource(names = {"LEADER", "ANY_REPLICA"})
    @DisplayName("gets all records if the client reaches other nodes")
    void otherNodes(ReadConsistency level) {
        try (QuorateClient client =
                QuorateClient.connect(ClientConfig.of(cutOff.address()).withRequestTimeout(Duration.ofMinutes(1)))) {
            assertEquals(2, count(client, ReaderConfig.fromStart().with(level)));
        }
    }

    @ParameterizedTest(name = "{0}")
    @EnumSource(names = "LOCAL", mode = EnumSource.Mode.EXCLUDE)
    @DisplayName("is not opened, as a reader or a consumer, if the client reaches no other node")
    void noOtherNode(ReadConsistency level) {
        try (QuorateClient client = onlyAtCutOffNode(Duration.ofMillis(400))) {
            client.session().merge(token);

            assertThrows(
                    QuorateException.class,
                    () -> client.reader(TOPIC, ReaderConfig.fromStart().with(level)));
            assertThrows(
                    QuorateException.class,
                    () -> client.consumer(TOPIC, ConsumerConfig.DEFAULT.withConsistency(level)));
        }
    }

    @Test
    @DisplayName("is served there if it is local, has a session without the new partition, or has a wide bound")
    void lowerLevels() {
        try (QuorateClient client = onlyAtCutOffNode(Duration.ofMinutes(1))) {
            assertEquals(1, count(client, ReaderConfig.fromStart().with(ReadConsistency.LOCAL)));
            assertEquals(1, count(client, ReaderConfig.fromStart().with(ReadConsistency.SESSION)));
            assertEquals(1, count(client, ReaderConfig.fromStart().withMaxStaleness(Duration.ofHours(1))));
        }
    }

    @ParameterizedTest(name = "{0}")
    @ValueSource(strings = {"--replica=leader", "--session=token", "--max-staleness=1ms"})
    @DisplayName("makes the command fail if it reaches no other node")
    void command(String option, @TempDir Path directory) throws Exception {
        Path session = Files.writeString(directory.resolve("token"), token);
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        Terminal terminal = new Terminal(
                InputStream.nullInputStream(), printed, new PrintStream(printed, true, UTF_8), false, false, false);

        int exitCode = Main.run(
                new CliContext(terminal, Map.of(), directory),
                "read",
                TOPIC,
                "--forward",
                "--timeout=1s",
                "--bootstrap=" + cutOff.address(),
                option.replace("token", session.toString()));

        assertEquals(ExitCode.UNAVAILABLE, exitCode, printed.toString(UTF_8));
    }

    @Test
    @DisplayName("is refused by HTTP, as is a search, and the new partition is not called unknown")
    void http() {
        HttpClient http = HttpClient.newHttpClient();
        List<CompletableFuture<HttpResponse<String>>> answers = List.of(
                        "records", "records?consistency=bounded&maxStalenessMs=1", "search", "partitions/1/records")
                .stream()
                .map(path -> HttpRequest.newBuilder(cutOff.httpUri().resolve("/v1/topics/" + TOPIC + "/" + path)))
                .map(request -> http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString()))
                .toList();

        for (CompletableFuture<HttpResponse<String>> answer : answers) {
            HttpResponse<String> response = answer.join();
            assertEquals(503, response.statusCode(), response.uri() + ": " + response.body());
            assertTrue(response.body().contains("NO_LEADER"), response.body());
        }
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.node.config.NodeConfigLoader;
import io.quorate.node.feature.Feature;
import io.quorate.node.server.HttpUser.Answer;
import io.quorate.node.testing.Await;
import io.quorate.node.testing.FreePorts;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Socket;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("sockets")
@DisplayName("Over HTTP, a node")
@Timeout(120)
class HttpApiTest {
    private static final String KEY = "Idempotency-Key";
    private static final String A_AND_B = "{'records':[{'key':'k','value':'a'},{'value':'b'}]}";
    private static final AtomicReference<Throwable> FATAL = new AtomicReference<>();

    private static QuorateServer server;
    private static HttpUser http;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        server = QuorateServer.start(options(directory, 0));
        assertTrue(server.awaitReady(Duration.ofMinutes(1)));
        http = new HttpUser(server.httpPort().orElseThrow());
    }

    /** @param httpPort 0: a free port */
    static ServerOptions options(Path directory, int httpPort) throws IOException {
        return options(directory, httpPort, Map.of());
    }

    static ServerOptions options(Path directory, int httpPort, Map<String, String> environment) throws IOException {
        List<Integer> ports = FreePorts.take(3);
        String shared = "127.0.0.1:" + (httpPort == 0 ? ports.get(2) : httpPort);
        List<String> settings = List.of(
                "cluster.id=http",
                "node.id=1",
                "node.join=false",
                "cluster.nodes=1@127.0.0.1:" + ports.get(0),
                "client.listen=127.0.0.1:" + ports.get(1),
                "http.listen=" + shared,
                "metrics.listen=" + shared,
                "http.refuse_http10_reads=true",
                "log.zero_ahead_bytes=0",
                "disk.stall_timeout_ms=1m",
                "data.dir=" + directory);
        return ServerOptions.of(NodeConfigLoader.load(Optional.empty(), environment, settings), FATAL::set);
    }

    @AfterAll
    static void stop() {
        server.close();
        assertNull(FATAL.get());
    }

    /** Creates a topic and returns the path of its partition. */
    private static String create(String topic) throws Exception {
        assertEquals(topic, http.post("/v1/topics", "{'topic':'" + topic + "'}").at("topic.name"));
        return "/v1/topics/" + topic + "/partitions/0";
    }

    @Test
    @DisplayName("returns text, bytes, headers, timestamps and null values as they were appended")
    void records() throws Exception {
        String records = create("forms") + "/records";
        String rich = "'key':'é😀','valueBase64':'/wA=','headers':[{'name':'h','value':'<b>'}],'timestampMs':'1000'";
        assertEquals(new Answer(200, ""), http.get(records));

        assertEquals(
                "2",
                http.post(records, "{'records':[{" + rich + "},{'value':null}]}")
                        .at("nextOffset"));

        List<String> lines = http.get(records).body().replace('"', '\'').lines().toList();
        assertTrue(lines.get(0).startsWith("{'offset':'0'," + rich), lines::toString);
        assertTrue(lines.get(1).startsWith("{'offset':'1','value':null"), lines::toString);
    }

    @Test
    @DisplayName("refuses a read over HTTP/1.0 if it is set to, and names the setting of nginx")
    void http10() throws Exception {
        try (Socket socket = new Socket("127.0.0.1", server.httpPort().orElseThrow())) {
            socket.getOutputStream().write(("GET " + create("old") + "/records HTTP/1.0\r\n\r\n").getBytes(UTF_8));

            String response = new String(socket.getInputStream().readAllBytes(), UTF_8);

            assertTrue(response.matches("(?s)HTTP/1.. 505.*proxy_http_version 1.1.*"), response);
        }
    }

    @Test
    @DisplayName("names the place of a mistake in a body, and only fields that HTTP has")
    void mistakes() throws Exception {
        String records = create("mistakes") + "/records";

        String twoBodies = http.post(records, A_AND_B + "\n" + A_AND_B).at("error.message");
        String noComma = http.post(records, "{'records':[\n{'value':'a'}\n  {'value':'b'}]}")
                .at("error.message");

        assertTrue(twoBodies.contains("but goes on near line 2, column 1"), twoBodies);
        assertTrue(noComma.contains("near line 3, column 3"), noComma);
        for (String empty : List.of("", "{}")) {
            assertEquals("records", http.post(records, empty).at("error.metadata.field"));
            assertFalse(http.post(records, empty).at("error.message").contains("batch"));
        }
    }

    @Test
    @DisplayName("names the cures for a record that is too large, and a topic or a node with a higher limit takes it")
    void largeRecord(@TempDir Path directory) throws Exception {
        String body = "{'records':[{'value':'" + "x".repeat(7_000_000) + "'}]}";

        String refusal = http.post(create("large") + "/records", body).at("error.message");
        String ofTopic = http.post("/v1/topics", "{'topic':'largest','config':{'maxBatchBytes':16777217}}")
                .at("error.message");
        http.post("/v1/topics", "{'topic':'larger','config':{'maxBatchBytes':7000068}}");

        assertTrue(refusal.contains("raise limits.max_batch_bytes"), refusal);
        assertTrue(refusal.contains("raise the topic's max_batch_bytes"), refusal);
        assertTrue(ofTopic.contains("1 to 16777216 bytes"), ofTopic);
        assertEquals(
                "1", http.post("/v1/topics/larger/partitions/0/records", body).at("nextOffset"));
        try (QuorateServer raised =
                QuorateServer.start(options(directory, 0, Map.of("QUORATE_LIMITS_MAX_BATCH_BYTES", "7000068")))) {
            assertTrue(raised.awaitReady(Duration.ofMinutes(1)));
            HttpUser user = new HttpUser(raised.httpPort().orElseThrow());
            user.post("/v1/topics", "{'topic':'large'}");
            assertEquals(
                    "1",
                    user.post("/v1/topics/large/partitions/0/records", body).at("nextOffset"));
        }
    }

    @Test
    @DisplayName("reads ranges, finds and trims, and refuses with the reasons of gRPC")
    void ranges() throws Exception {
        String partition = create("ranges");
        http.post(partition + "/records", A_AND_B);

        assertEquals(
                List.of("a"),
                http.get(partition + "/records?max_records=1&consistency=local").values());
        assertEquals(
                List.of("b"),
                http.get(partition + "/records?offset=1&untilOffset=9").values());
        assertEquals("0", http.get(partition + "/offset?appendTimeMs=1").at("offset"));
        assertEquals("1", http.post(partition + "/trim", "{'beforeOffset':1}").at("lowWatermark"));
        assertEquals("2", http.get(partition + "/tail").at("highWatermark"));
        assertEquals("1", http.get(partition + "/records?offset=0").at("error.metadata.low_watermark"));
        assertEquals("416 BEYOND_TAIL", http.get(partition + "/follow?offset=3").refusal());
        assertEquals("404 UNKNOWN_PARTITION", http.get(partition + "1/records").refusal());
    }

    @Test
    @DisplayName("takes and returns a record of nearly the batch limit, and refuses larger ones")
    void sizes() throws Exception {
        String records = create("sizes") + "/records";
        String large = "x".repeat(4_100_000);

        assertEquals(
                "0",
                http.post(records, "{'records':[{'value':'" + large + "'}]}").at("baseOffset"));

        assertTrue(List.of(large).equals(http.get(records).values()));
        for (int size : List.of(4_200_000, 5_300_000)) {
            assertEquals(
                    "413 RECORD_TOO_LARGE",
                    http.post(records, "{'records':[{'value':'" + "x".repeat(size) + "'}]}")
                            .refusal());
        }
    }

    @Test
    @DisplayName("appends once for each key, and refuses other records under a used key")
    void keys() throws Exception {
        String partition = create("keys");
        String records = partition + "/records";
        assertEquals("false", http.post(records, A_AND_B, KEY, "first").at("duplicate"));
        assertEquals("2", http.post(records, A_AND_B, KEY, "second").at("baseOffset"));

        Answer retry = http.post(records, A_AND_B, KEY, "first");

        assertEquals("0 true", retry.at("baseOffset") + " " + retry.at("duplicate"));
        for (String other :
                List.of(A_AND_B.replace("'b'", "'c'"), A_AND_B.replace("'k'", "null"), A_AND_B.replace("]", ",{}]"))) {
            assertEquals(
                    "422 INVALID_ARGUMENT",
                    http.post(records, other, KEY, "first").refusal());
        }
        assertEquals(KEY, http.post(records, "{'producerId':1}", KEY, "third").at("error.metadata.field"));
        assertEquals(List.of("a", "b", "a", "b"), http.get(records).values());
        http.post(partition + "/trim", "{'beforeOffset':3}");
        assertEquals(retry, http.post(records, A_AND_B, KEY, "first"));
    }

    @Test
    @DisplayName("appends once if retries race the first attempt, under either name of the header")
    void racingKeys() throws Exception {
        String records = create("race") + "/records";
        Callable<Answer> attempt = () -> http.post(records, A_AND_B, KEY, "once");
        ExecutorService clients = Executors.newCachedThreadPool();

        List<Future<Answer>> answers = clients.invokeAll(Collections.nCopies(8, attempt));
        clients.shutdown();

        for (Future<Answer> answer : answers) {
            assertEquals("0", answer.get().at("baseOffset"));
        }
        assertEquals("true", http.post(records, A_AND_B, "X-" + KEY, "once").at("duplicate"));
        assertEquals(List.of("a", "b"), http.get(records).values());
    }

    @Test
    @DisplayName("honours producer ids, epochs, sequences and conditions")
    void producers() throws Exception {
        String records = create("producers") + "/records";
        String first = "{'records':[{}],'producerId':5,'producerEpoch':1,'expectedNextOffset':0}";

        assertEquals("false", http.post(records, first).at("duplicate"));
        assertEquals("true", http.post(records, first).at("duplicate"));
        assertEquals(
                "409 OFFSET_CONFLICT",
                http.post(records, "{'records':[{}],'expectedNextOffset':0}").refusal());
        assertEquals(
                "409 PRODUCER_FENCED",
                http.post(records, "{'records':[{}],'producerId':5}").refusal());
        assertEquals(
                "1",
                http.post(records, "{'records':[{}],'producerId':5,'producerEpoch':1,'baseSequence':1}")
                        .at("baseOffset"));
    }

    @Test
    @DisplayName("resumes after the last event, but not in a new topic of the same name")
    void lastEventId() throws Exception {
        String partition = create("events");
        http.post(partition + "/records", A_AND_B);
        String follow = partition + "/follow?offset=0&maxRecords=1";
        String id = http.get(follow).body().replaceAll("(?s).*\nid: (\\S+).*", "$1");

        assertTrue(http.get(follow, "Last-Event-ID", id).body().contains("data: {\"offset\":\"1\",\"value\":\"b\""));
        http.ask("DELETE", "/v1/topics/events", "");
        http.post(create("events") + "/records", A_AND_B);
        assertEquals(
                "404 TOPIC_RECREATED", http.get(follow, "Last-Event-ID", id).refusal());
    }

    @Test
    @DisplayName("gives a follower the generation for its next connection, and keeps two numbers in the id of an event")
    void idForReconnecting() throws Exception {
        String partition = create("reconnect");
        http.post(partition + "/records", A_AND_B);
        String follow = partition + "/follow?offset=0&maxRecords=1";
        awaitHighestLevel();

        String first = http.get(follow).body();
        String second = http.get(follow, "Last-Event-ID", first.replaceAll("(?s).*\nid: ?(\\S+).*", "$1"))
                .body();

        assertTrue(first.matches("(?s).*\nid: (\\d+:1)\ndata: [^\n]+\n\nid:\\1@[1-9]\\d*\n\nevent: end.*"), first);
        assertTrue(second.matches("(?s).*\nid: (\\d+:2)\ndata: [^\n]+\n\nid:\\1@[1-9]\\d*\n\nevent: end.*"), second);
    }

    /** A new cluster enables its features just after its first election. */
    private static void awaitHighestLevel() {
        Await.until(
                "the highest feature level",
                () -> assertDoesNotThrow(
                                () -> Integer.parseInt(http.get("/v1/cluster").at("featureLevel")))
                        == Feature.HIGHEST_LEVEL);
    }

    @Test
    @DisplayName("commits, shows and resets the offsets of a group")
    void groups() throws Exception {
        http.post(create("work") + "/records", A_AND_B);
        String group = "/v1/groups/workers";

        assertEquals(
                "1",
                http.post(group + "/offsets", "{'offsets':[{'topic':'work','offset':1}]}")
                        .at("committed.0"));
        assertEquals("1", http.get(group + "/offsets?topics=work").at("partitions.0.lag"));
        assertEquals(
                "0", http.post(group + "/reset", "{'targets':[{'start':true}]}").at("partitions.0.committed"));
        assertEquals("2", http.get(group).at("partitions.0.lag"));
        assertEquals("workers", http.get("/v1/groups").at("groups.0.name"));
        assertEquals("1", http.get(group + "/coordinator").at("nodeId"));
        assertEquals(200, http.post(group + "/leave", "{'memberId':'gone'}").status());
        assertEquals(200, http.ask("DELETE", group, "").status());
        assertEquals("404 UNKNOWN_GROUP", http.get(group).refusal());
    }

    @Test
    @DisplayName("finds the value of a key of any bytes, and takes no key for another")
    void valuesOfKeys() throws Exception {
        String topic = "/v1/topics/table";
        http.post(
                "/v1/topics",
                "{'topic':'table','partitions':3,'settings':{'cleanup.policy':'compact','compaction':'on'}}");
        List<String> keys = List.of("a", "a/", "a/b", "..", "100%2F", "Zürich + ;?#", "\uFFFD");
        for (String key : keys) {
            http.post(topic + "/records", "{'records':[{'key':'" + key + "','value':'of " + key + "'}]}");
        }
        http.post(topic + "/records", "{'records':[{'keyBase64':'AP8=','value':'bytes'},{'key':'','value':'empty'}]}");

        for (String key : keys) {
            String encoded = URLEncoder.encode(key, UTF_8).replace("+", "%20").replace(".", "%2E");
            assertEquals("of " + key, http.get(topic + "/keys/" + encoded).at("record.value"));
        }
        assertEquals("bytes", http.get(topic + "/keys?keyBase64=AP8").at("record.value"));
        assertEquals("empty", http.get(topic + "/keys?key=").at("record.value"));
        Answer absent = http.get(topic + "/keys/absent?partition=2&consistency=local");
        assertEquals(List.of(200, "2"), List.of(absent.status(), absent.at("partition")));
        assertFalse(absent.body().contains("record"), absent::body);
        for (String wrong : List.of("/keys", "/keys/%FF", "/keys/a?key=b", "/keys/a?groupId=1")) {
            assertEquals("400 INVALID_ARGUMENT", http.get(topic + wrong).refusal(), wrong);
        }
        URI withSlash = URI.create("http://127.0.0.1:" + server.httpPort().orElseThrow() + topic + "/keys/a/");
        assertEquals(404, ((HttpURLConnection) withSlash.toURL().openConnection()).getResponseCode());
    }

    @Test
    @DisplayName("reaches a group with any name, if the path has it percent-encoded")
    void wideGroupNames() throws Exception {
        create("named");
        for (String name : List.of("a/offsets", "..", "100%2F", "\"Zürich\" + \\ ;?#")) {
            String group = "/v1/groups/"
                    + URLEncoder.encode(name, UTF_8).replace("+", "%20").replace(".", "%2E");

            assertEquals(
                    200,
                    http.post(group + "/offsets", "{'offsets':[{'topic':'named'}]}")
                            .status(),
                    name);

            assertEquals(name, http.get(group).at("group.name"));
            assertEquals(200, http.ask("DELETE", group, "").status());
        }
    }

    @Test
    @DisplayName("takes topic settings by name as an object, and shows them beside their fields")
    void settings() throws Exception {
        http.post("/v1/topics", "{'topic':'set','settings':{'retention.ms':'1m','retention.bytes':4096}}");
        assertEquals("60000", http.get("/v1/topics/set").at("topic.config.retentionMs"));

        String changed = http.ask("PATCH", "/v1/topics/set", "{'settings':{'retention.ms':null}}")
                .body();

        assertTrue(changed.contains("\"settings\":{\"retention.bytes\":\"4096\"},\"defaultSettings\":{"), changed);
        assertTrue(changed.contains("\"retention.ms\":\"0\""), changed);
        for (String bad : List.of("[]", "{'retention.ms':[]}", "{'retention.ms':1,'retention.ms':2}", "{'x':true}")) {
            assertEquals(
                    "400 INVALID_ARGUMENT",
                    http.ask("PATCH", "/v1/topics/set", "{'settings':" + bad + "}")
                            .refusal(),
                    bad);
        }
        http.ask("DELETE", "/v1/topics/set", "");
    }

    @Test
    @DisplayName("applies a change of nodes with a request id only once, and refuses an id that is too short")
    void requestId() throws Exception {
        Await.until(
                "feature level 2",
                () -> assertDoesNotThrow(
                                () -> Integer.parseInt(http.get("/v1/cluster").at("featureLevel")))
                        >= 2);
        String changes = "/v1/cluster/changes";
        String add = "{'addNode':{'nodeId':9,'peerAddress':'127.0.0.1:1'},'requestId':'%s'}";
        String remove = "{'removeNode':{'nodeId':9}}";
        String first = http.post(changes, add.formatted("i".repeat(32))).at("message");
        http.post(changes, remove);

        assertEquals(first, http.post(changes, add.formatted("i".repeat(32))).at("message"));
        assertEquals(
                "node 9 has already been removed", http.post(changes, remove).at("message"));
        assertEquals(
                "400 INVALID_ARGUMENT", http.post(changes, add.formatted("i")).refusal());
    }

    @Test
    @DisplayName("describes and changes topics and the cluster, and serves health and metrics")
    void administration() throws Exception {
        String partition = create("admin");

        assertEquals(
                "409 TOPIC_EXISTS", http.post("/v1/topics", "{'topic':'admin'}").refusal());
        http.ask("PATCH", "/v1/topics/admin", "{'config':{'retentionMs':60000}}");
        assertEquals("60000", http.get("/v1/topics/admin").at("topic.config.retentionMs"));
        assertEquals("admin", http.get("/v1/topics").at("topics.0.name"));
        assertEquals("NODE_STATE_UP", http.get("/v1/cluster").at("nodes.0.state"));
        assertEquals("1", http.get("/v1/cluster/events?limit=5").at("nodeId"));
        assertEquals(
                200,
                http.post("/v1/cluster/changes", "{'rebalance':{'dryRun':true}}")
                        .status());
        assertEquals(
                "409 CHANGE_REFUSED", http.post(partition + "/accept-loss", "").refusal());
        assertEquals("SERVING", http.get("/health").at("status"));
        assertEquals("SERVING", http.get("/health/ready").at("status"));
        assertTrue(http.get("/metrics").body().contains("quorate_node_info{"));
    }

    @Test
    @DisplayName("does not start on a port in use, and names the key")
    void portInUse(@TempDir Path directory) throws IOException {
        ServerOptions taken = options(directory, server.httpPort().orElseThrow());

        String message = assertThrows(ServerStartException.class, () -> QuorateServer.start(taken))
                .getMessage();

        assertTrue(message.endsWith("configure another http.listen"), message);
    }
}

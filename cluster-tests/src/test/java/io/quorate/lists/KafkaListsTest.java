/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.lists;

import static io.quorate.lists.TimedNode.GROUP;
import static io.quorate.lists.TimedNode.TOPIC;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.quorate.kafka.RawClient;
import java.io.UncheckedIOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tries each list of each API that a node serves. {@code -Dlists.only=Metadata} selects some by a regular expression, and
 * {@code -Dlists.print=true} prints the times.
 */
@Tag("crowds")
@DisplayName("A request of Kafka with its longest list")
class KafkaListsTest {
    /** Loads the classes of a request, which happens once in a node's life. */
    private static final int WARM_UP_SIZE = 300;

    private static final int NO_LIMIT = Integer.MAX_VALUE;

    /**
     * @param limit the API's own limit of a list; beyond it the node refuses without doing the work
     * @param values take the request past the handler's first checks
     */
    private record Row(int limit, Map<String, Object> values) {}

    private static final Map<ApiMessageType, Row> ROWS = new EnumMap<>(ApiMessageType.class);

    static {
        MemoryRecords batch = MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[1]));
        row(ApiMessageType.PRODUCE, NO_LIMIT, Map.of("acks", (short) -1, "records", batch));
        row(ApiMessageType.FETCH, NO_LIMIT, Map.of("max_bytes", 1 << 20, "partition_max_bytes", 1 << 10));
        row(ApiMessageType.LIST_OFFSETS, NO_LIMIT, Map.of("timestamp", -1L));
        row(ApiMessageType.OFFSET_FOR_LEADER_EPOCH, NO_LIMIT, Map.of());
        row(ApiMessageType.METADATA, 12_000, Map.of("include_topic_authorized_operations", true));
        row(ApiMessageType.CREATE_TOPICS, NO_LIMIT, Map.of("num_partitions", 1, "replication_factor", (short) 1));
        row(ApiMessageType.CREATE_PARTITIONS, NO_LIMIT, Map.of("count", 2));
        row(
                ApiMessageType.DELETE_TOPICS,
                NO_LIMIT,
                Map.of("topic_id", Uuid.ZERO_UUID, "name", "gone", "topic_names", "gone"));
        row(ApiMessageType.DELETE_RECORDS, NO_LIMIT, Map.of("offset", -2L));
        row(ApiMessageType.FIND_COORDINATOR, 10_000, Map.of("coordinator_keys", GROUP));
        row(ApiMessageType.OFFSET_COMMIT, 12_000, Map.of("generation_id_or_member_epoch", -1));
        row(ApiMessageType.TXN_OFFSET_COMMIT, 12_000, Map.of("transactional_id", "pay"));
        row(ApiMessageType.OFFSET_FETCH, 10_000, Map.of("member_epoch", -1));
        row(ApiMessageType.OFFSET_DELETE, NO_LIMIT, Map.of());
        row(
                ApiMessageType.JOIN_GROUP,
                NO_LIMIT,
                Map.of("member_id", "m", "session_timeout_ms", 10_000, "protocol_type", "consumer"));
        row(ApiMessageType.SYNC_GROUP, 1_000, Map.of("member_id", "m"));
        row(ApiMessageType.LEAVE_GROUP, 1_000, Map.of("member_id", "m"));
        row(ApiMessageType.DESCRIBE_GROUPS, 10_000, Map.of("groups", GROUP));
        row(ApiMessageType.LIST_GROUPS, NO_LIMIT, Map.of());
        row(ApiMessageType.DELETE_GROUPS, 10_000, Map.of("groups_names", "gone"));
        row(
                ApiMessageType.CONSUMER_GROUP_HEARTBEAT,
                1_000,
                Map.of(
                        "group_id",
                        "managed",
                        "member_id",
                        "m",
                        "server_assignor",
                        "range",
                        "subscribed_topic_names",
                        TOPIC));
        row(ApiMessageType.CONSUMER_GROUP_DESCRIBE, 10_000, Map.of("group_ids", GROUP));
        Map<String, Object> sharing = Map.of(
                "group_id",
                "shared",
                "member_id",
                "m",
                "rack_id",
                "a",
                "topic_name",
                TOPIC,
                "max_records",
                1,
                "max_bytes",
                1);
        row(ApiMessageType.SHARE_GROUP_HEARTBEAT, 1_000, sharing);
        row(ApiMessageType.SHARE_GROUP_DESCRIBE, 10_000, Map.of("group_ids", "shared"));
        Map<String, Object> inSession = new HashMap<>(sharing);
        inSession.put("share_session_epoch", 1);
        row(ApiMessageType.SHARE_FETCH, NO_LIMIT, inSession);
        row(ApiMessageType.SHARE_ACKNOWLEDGE, NO_LIMIT, inSession);
        row(ApiMessageType.DESCRIBE_SHARE_GROUP_OFFSETS, NO_LIMIT, sharing);
        Map<String, Object> withoutMembers = Map.of("group_id", "idle", "topic_name", TOPIC);
        row(ApiMessageType.ALTER_SHARE_GROUP_OFFSETS, NO_LIMIT, withoutMembers);
        row(ApiMessageType.DELETE_SHARE_GROUP_OFFSETS, NO_LIMIT, withoutMembers);
        row(ApiMessageType.ADD_PARTITIONS_TO_TXN, NO_LIMIT, Map.of("v3_and_below_transactional_id", "pay"));
        row(ApiMessageType.LIST_TRANSACTIONS, NO_LIMIT, Map.of());
        row(ApiMessageType.DESCRIBE_TRANSACTIONS, NO_LIMIT, Map.of("transactional_ids", "pay"));
        row(ApiMessageType.DESCRIBE_PRODUCERS, NO_LIMIT, Map.of());
        row(ApiMessageType.WRITE_TXN_MARKERS, NO_LIMIT, Map.of());
        row(ApiMessageType.DESCRIBE_CONFIGS, NO_LIMIT, Map.of("include_synonyms", true, "include_documentation", true));
        row(ApiMessageType.LIST_CONFIG_RESOURCES, NO_LIMIT, Map.of("resource_types", (byte) 2));
        row(ApiMessageType.ALTER_CONFIGS, NO_LIMIT, Map.of("name", "retention.ms", "value", "1000"));
        row(ApiMessageType.INCREMENTAL_ALTER_CONFIGS, NO_LIMIT, Map.of("name", "retention.ms", "value", "1000"));
        row(ApiMessageType.DESCRIBE_LOG_DIRS, NO_LIMIT, Map.of());
        row(ApiMessageType.DESCRIBE_QUORUM, NO_LIMIT, Map.of());
        row(ApiMessageType.ELECT_LEADERS, NO_LIMIT, Map.of());
        row(ApiMessageType.ALTER_PARTITION_REASSIGNMENTS, NO_LIMIT, Map.of());
        row(ApiMessageType.LIST_PARTITION_REASSIGNMENTS, NO_LIMIT, Map.of());
        row(ApiMessageType.CREATE_ACLS, NO_LIMIT, Map.of());
        row(ApiMessageType.DELETE_ACLS, NO_LIMIT, Map.of());
        row(ApiMessageType.DESCRIBE_CLIENT_QUOTAS, NO_LIMIT, Map.of("entity_type", "user"));
        row(ApiMessageType.ALTER_CLIENT_QUOTAS, NO_LIMIT, Map.of("entity_type", "user", "entity_name", "ann"));
        row(ApiMessageType.DESCRIBE_USER_SCRAM_CREDENTIALS, NO_LIMIT, Map.of());
        row(ApiMessageType.ALTER_USER_SCRAM_CREDENTIALS, NO_LIMIT, Map.of("mechanism", (byte) 1));
    }

    private static TimedNode node;
    private static Map<String, Object> usualValues;

    private static void row(ApiMessageType api, int limit, Map<String, Object> values) {
        ROWS.put(api, new Row(limit, values));
    }

    @BeforeAll
    static void start(@TempDir Path directory) {
        node = new TimedNode(directory);
        try (RawClient client = new RawClient(node.kafkaAddress)) {
            Uuid id = client.call(new MetadataRequestData().setTopics(null), 12, MetadataResponseData.class)
                    .topics()
                    .find(TOPIC)
                    .topicId();
            usualValues = Map.of(
                    "name", TOPIC,
                    "topic", TOPIC,
                    "topic_id", id,
                    "resource_name", TOPIC,
                    "resource_type", (byte) 2,
                    "group_id", GROUP,
                    "validate_only", true);
        }
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @TestFactory
    @DisplayName("is answered, and holds the deciding loop for 100 ms at most:")
    Stream<DynamicTest> longestLists() {
        List<KafkaList> lists;
        try (RawClient client = new RawClient(node.kafkaAddress)) {
            lists = client.call(new ApiVersionsRequestData(), 0, ApiVersionsResponseData.class).apiKeys().stream()
                    .map(served -> ApiMessageType.fromApiKey(served.apiKey()))
                    .flatMap(api -> KafkaList.allOf(api, client.versionsOf(api)).stream())
                    .toList();
        }
        return lists.stream()
                .filter(list -> list.toString().matches("(" + System.getProperty("lists.only", "") + ").*"))
                .map(list -> dynamicTest(list.toString(), () -> tryList(list)));
    }

    private static void tryList(KafkaList list) {
        Row row = ROWS.get(list.api());
        assertNotNull(row, list.api() + " has a list, so it needs a row in this test");
        Map<String, Object> values = new HashMap<>(usualValues);
        values.putAll(row.values());
        int largest = list.largestSize();
        // Metadata has no place for an error of the whole request.
        int answered = list.api() == ApiMessageType.METADATA ? row.limit() : largest;

        isAnswered(list.frame(WARM_UP_SIZE, true, values));
        if (row.limit() < answered) {
            check(list + ", " + row.limit() + " in sequence", list.frame(row.limit(), true, values), true);
        }
        check(list + ", " + answered + " in sequence", list.frame(answered, true, values), true);
        check(list + ", " + answered + " equal", list.frame(answered, false, values), true);
        check(list + ", one too many", list.frame(answered + 1, true, values), false);
    }

    private static void check(String what, byte[] frame, boolean answered) {
        node.assertShortTurns(what, () -> assertEquals(answered, isAnswered(frame), what + " is answered"));
    }

    private static boolean isAnswered(byte[] frame) {
        try (RawClient client = new RawClient(node.kafkaAddress)) {
            ApiMessageType api =
                    ApiMessageType.fromApiKey(ByteBuffer.wrap(frame).getShort(Integer.BYTES));
            if (api == ApiMessageType.SHARE_FETCH || api == ApiMessageType.SHARE_ACKNOWLEDGE) {
                // These do their work only in a session.
                client.call(new ShareFetchRequestData().setGroupId("shared").setMemberId("m"), 2, ApiMessage.class);
            }
            client.write(frame);
            client.readFrame();
            return true;
        } catch (UncheckedIOException failure) {
            if (failure.getCause() instanceof SocketTimeoutException) {
                throw failure;
            }
            return false;
        }
    }
}

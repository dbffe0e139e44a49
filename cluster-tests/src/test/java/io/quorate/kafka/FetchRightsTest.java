/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import static io.quorate.kafka.RawFetch.BY_NAME;
import static io.quorate.kafka.RawFetch.at;
import static io.quorate.kafka.RawFetch.call;
import static io.quorate.kafka.RawFetch.error;
import static io.quorate.kafka.RawFetch.fetch;
import static io.quorate.kafka.RawFetch.offsetAt;
import static io.quorate.kafka.RawFetch.offsets;
import static io.quorate.kafka.RawFetch.only;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.Compression;
import io.quorate.client.LogRecord;
import io.quorate.client.PartitionWriter;
import io.quorate.client.ProducerConfig;
import io.quorate.client.security.NewUser;
import io.quorate.client.security.Operation;
import io.quorate.client.security.Quota;
import io.quorate.client.security.Resource;
import io.quorate.client.security.Rule;
import io.quorate.live.FourIoLoops;
import io.quorate.live.Pauses;
import java.util.List;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@Tag("kafka")
@DisplayName("A reader of a closed cluster")
@ExtendWith(FourIoLoops.class)
class FetchRightsTest {
    private static final int RECORDS = 25;

    private static SecuredKafka kafka;

    @BeforeAll
    static void start() throws Exception {
        kafka = new SecuredKafka(1);
        kafka.cluster.createTopic("orders", 1);
        try (PartitionWriter writer =
                kafka.cluster.client().writer("orders", 0, ProducerConfig.DEFAULT.withCompression(Compression.NONE))) {
            for (int i = 0; i < RECORDS; i++) {
                writer.append(List.of(LogRecord.of(new byte[10_000]))).get();
            }
        }
    }

    @AfterAll
    static void stop() {
        kafka.close();
    }

    private static List<Rule> allow(String user, Operation operation) {
        kafka.security.createUser(NewUser.named(user));
        List<Rule> rules = List.of(Rule.allow(user, operation, Resource.topic("orders")));
        kafka.security.addRules(rules);
        return rules;
    }

    @Test
    @DisplayName("that may only describe a topic gets its offsets but no records, and learns nothing of other topics")
    void describes() {
        allow("viewer", Operation.DESCRIBE);
        try (RawClient client = kafka.connectAs("viewer")) {
            assertEquals(RECORDS, offsetAt(client, "orders", -1, 11).offset());
            assertEquals(
                    Errors.TOPIC_AUTHORIZATION_FAILED.code(),
                    offsetAt(client, "missing", -1, 11).errorCode());
            for (String topic : List.of("orders", "missing")) {
                PartitionData refused = only(call(client, fetch(topic, at(0, 0))));
                assertEquals(Errors.TOPIC_AUTHORIZATION_FAILED, error(refused));
                assertEquals(-1, refused.highWatermark());
            }
        }
    }

    @Test
    @DisplayName("loses its long poll, and the records that were read ahead, with its right")
    void revoked() {
        List<Rule> rules = allow("leaver", Operation.READ);
        try (RawClient polling = kafka.connectAs("leaver");
                RawClient pausing = kafka.connectAs("leaver")) {
            assertEquals(
                    List.of(0L),
                    offsets(only(call(pausing, fetch("orders", at(0, 0)).setMaxBytes(1)))));
            assertEquals(List.of(), offsets(only(call(polling, fetch("orders", at(0, RECORDS))))));
            polling.send(fetch("orders", at(0, RECORDS)).setMaxWaitMs(600_000), BY_NAME);

            kafka.security.removeRules(rules);

            Pauses.measure("the refusal of fetches after a lost right", SecuredKafka.REVOCATION, () -> {
                assertEquals(Errors.TOPIC_AUTHORIZATION_FAILED, error(only(polling.receive(FetchResponseData.class))));
                assertEquals(Errors.TOPIC_AUTHORIZATION_FAILED, error(only(call(pausing, fetch("orders", at(0, 1))))));
            });
        }
    }

    @Test
    @DisplayName("over its quota of requests waits, and gets no error")
    void manyRequests() {
        allow("busy", Operation.READ);
        kafka.security.setQuota("busy", Quota.EMPTY.withRequestsPerSecond(20));
        ListOffsetsRequestData request = new ListOffsetsRequestData().setReplicaId(-1);
        for (int i = 0; i < 30; i++) {
            request.topics()
                    .add(new ListOffsetsTopic()
                            .setName("hidden-" + i)
                            .setPartitions(List.of(new ListOffsetsPartition().setTimestamp(-1))));
        }
        request.topics().get(29).setName("orders");
        try (RawClient client = kafka.connectAs("busy")) {
            ListOffsetsResponseData response = client.call(request, 11, ListOffsetsResponseData.class);

            assertEquals(RECORDS, response.topics().get(29).partitions().get(0).offset());
            for (int i = 0; i < 5; i++) {
                assertEquals(Errors.NONE, error(only(call(client, fetch("orders", at(0, 0))))));
            }
        }
    }

    @Test
    @DisplayName("over its quota gets throttle_time_ms and no error, and keeps the rate even if it does not pause")
    void throttled() {
        allow("hasty", Operation.READ);
        kafka.security.setQuota("hasty", Quota.EMPTY.withReadBytesPerSecond(150_000));
        try (RawClient client = kafka.connectAs("hasty")) {
            long startNanos = System.nanoTime();
            int throttleMillis = 0;

            for (long offset = 0; offset < RECORDS; ) {
                FetchResponseData response =
                        call(client, fetch("orders", at(0, offset)).setMaxWaitMs(500));
                offset += offsets(only(response)).size();
                throttleMillis += response.throttleTimeMs();
            }

            // The quota starts with the bytes of one second.
            assertTrue(System.nanoTime() - startNanos >= 0.6e9, "250 kB at 150 kB/s");
            assertTrue(throttleMillis > 0);
        }
    }
}

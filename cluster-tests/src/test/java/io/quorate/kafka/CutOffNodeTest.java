/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import static io.quorate.kafka.RawClient.errorsIn;
import static org.apache.kafka.common.message.ApiMessageType.CREATE_TOPICS;
import static org.apache.kafka.common.message.ApiMessageType.DESCRIBE_CONFIGS;
import static org.apache.kafka.common.message.ApiMessageType.FIND_COORDINATOR;
import static org.apache.kafka.common.message.ApiMessageType.METADATA;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.security.Operation;
import io.quorate.client.security.Resource;
import io.quorate.client.security.Rule;
import io.quorate.live.Await;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestNode;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("kafka")
@DisplayName("A node that has just been cut off")
class CutOffNodeTest {
    private static final byte ANY = 1;
    private static final byte TOPIC = 2;

    @Test
    @DisplayName("does not report a new ACL as gone, or a topic as unknown")
    void knowsThatItIsBehind() {
        try (SecuredKafka kafka = new SecuredKafka(3);
                RawClient acls = kafka.connectAs("admin");
                RawClient configs = kafka.connectAs("admin")) {
            DeleteAclsRequestData deleteAll = new DeleteAclsRequestData()
                    .setFilters(List.of(new DeleteAclsRequestData.DeleteAclsFilter()
                            .setResourceTypeFilter(ANY)
                            .setResourceNameFilter(null)
                            .setPatternTypeFilter(ANY)
                            .setPrincipalFilter(null)
                            .setHostFilter(null)
                            .setOperation(ANY)
                            .setPermissionType(ANY)));
            DescribeConfigsRequestData describe = settingsOf("orders");
            acls.send(deleteAll, 3);
            configs.send(describe, 4);
            assertEquals(List.of(Errors.NONE, Errors.UNKNOWN_TOPIC_OR_PARTITION), errorsOf(acls, configs));

            kafka.node.isolate();
            kafka.security.addRules(List.of(Rule.allow("*", Operation.READ, Resource.topic("orders"))));
            acls.send(deleteAll, 3);
            configs.send(describe, 4);

            assertEquals(List.of(Errors.REQUEST_TIMED_OUT, Errors.REQUEST_TIMED_OUT), errorsOf(acls, configs));
        }
    }

    @Test
    @DisplayName("sends a client away that would ask it in vain for ever, and keeps all others, in each API")
    void sendsClientsAway() {
        try (TestCluster cluster = TestCluster.start(3)) {
            cluster.createTopic("orders", 1);
            Coordinators.create(cluster);
            TestNode node = cluster.leader("orders", 0);
            List<Asker> askers = askersAt(node);
            try {
                node.isolate();
                awaitPatience(node);

                askAll(askers);
                awaitPatience(node);
                askAll(askers);

                List<Asker> stranded = askers.stream().filter(Asker::isStranded).toList();
                assertEquals(stranded, askers.stream().filter(Asker::isSentAway).toList());
                assertTrue(
                        stranded.stream()
                                .map(asker -> asker.api)
                                .toList()
                                .containsAll(List.of(METADATA, FIND_COORDINATOR, CREATE_TOPICS, DESCRIBE_CONFIGS)),
                        stranded::toString);
            } finally {
                askers.forEach(asker -> asker.client.close());
            }
        }
    }

    private static List<Asker> askersAt(TestNode node) {
        Uuid orders;
        try (RawClient client = new RawClient(node.kafkaAddress())) {
            orders = client.call(about("orders"), 12, MetadataResponseData.class)
                    .topics()
                    .find("orders")
                    .topicId();
        }
        Stream<IntFunction<ApiMessage>> ofEachApi = ApiRights.rows(orders).stream()
                // Each of its answers would take 10 s.
                .filter(row -> row.api() != ApiMessageType.DESCRIBE_QUORUM)
                .map(ApiRights.Row::sample);
        Stream<IntFunction<ApiMessage>> others = Stream.<ApiMessage>of(
                        about("new"), settingsOf("new"), new MetadataRequestData().setTopics(List.of()))
                .map(request -> _ -> request);
        return Stream.concat(ofEachApi, others)
                .map(sample -> new Asker(node, sample))
                .toList();
    }

    private static MetadataRequestData about(String topic) {
        return new MetadataRequestData().setTopics(List.of(new MetadataRequestTopic().setName(topic)));
    }

    private static DescribeConfigsRequestData settingsOf(String topic) {
        return new DescribeConfigsRequestData()
                .setResources(List.of(
                        new DescribeConfigsResource().setResourceType(TOPIC).setResourceName(topic)));
    }

    /** Waits for as long as the node lets a client ask in vain. */
    private static void awaitPatience(TestNode node) {
        Asker witness = new Asker(node, _ -> about("orders"));
        try (RawClient client = witness.client) {
            Await.until("the node sends a client away", Await.HANG, () -> {
                client.call(witness.request, witness.version, ApiMessage.class);
                return witness.isSentAway();
            });
        }
    }

    private static void askAll(List<Asker> askers) {
        askers.forEach(asker -> asker.client.send(asker.request, asker.version));
        askers.forEach(asker -> asker.answers.add(errorsIn(asker.client.receive(ApiMessage.class))));
    }

    /** A connection that repeats one request, in the newest version. */
    private static final class Asker {
        final RawClient client;
        final ApiMessageType api;
        final int version;
        final ApiMessage request;
        final List<Set<Errors>> answers = new ArrayList<>();

        Asker(TestNode node, IntFunction<ApiMessage> sample) {
            client = new RawClient(node.kafkaAddress());
            api = ApiMessageType.fromApiKey(sample.apply(0).apiKey());
            version = IntStream.of(client.versionsOf(api)).max().orElseThrow();
            request = sample.apply(version);
        }

        /** After these errors a client asks the same node again. After others it sends Metadata or FindCoordinator. */
        boolean isStranded() {
            return answers.stream()
                    .allMatch(errors -> errors.contains(Errors.REQUEST_TIMED_OUT)
                            || errors.contains(Errors.LEADER_NOT_AVAILABLE)
                            || (api == FIND_COORDINATOR && errors.contains(Errors.COORDINATOR_NOT_AVAILABLE)));
        }

        boolean isSentAway() {
            try {
                client.versionsOf(api);
                return false;
            } catch (UncheckedIOException _) {
                return true;
            }
        }

        @Override
        public String toString() {
            return api.name + answers;
        }
    }

    private static List<Errors> errorsOf(RawClient acls, RawClient configs) {
        return List.of(
                Errors.forCode(acls.receive(DeleteAclsResponseData.class)
                        .filterResults()
                        .get(0)
                        .errorCode()),
                Errors.forCode(configs.receive(DescribeConfigsResponseData.class)
                        .results()
                        .get(0)
                        .errorCode()));
    }
}

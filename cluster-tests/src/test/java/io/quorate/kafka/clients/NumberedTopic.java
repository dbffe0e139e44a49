/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.client.Admin;
import io.quorate.client.Compression;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.ReaderConfig;
import io.quorate.client.TopicReader;
import io.quorate.client.consumer.GroupDescription;
import io.quorate.client.consumer.GroupPosition;
import io.quorate.client.consumer.GroupSummary;
import io.quorate.kafka.RawClient;
import io.quorate.live.Await;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersResponseData;

/** A topic of numbered records, and a group of the same name. It looks at both with Quorate's own client. */
public final class NumberedTopic {
    private static final AtomicInteger NAMES = new AtomicInteger();

    final String name = "topic-" + NAMES.incrementAndGet();

    private final TestCluster cluster;
    private final AtomicInteger sent = new AtomicInteger();

    /** A topic that does not exist yet. */
    NumberedTopic(TestCluster cluster) {
        this.cluster = cluster;
    }

    public static void electPreferredLeaders(TestCluster cluster) {
        TestNode node = cluster.registryLeader();
        try (RawClient client = cluster.clientConfig().tls().isEmpty()
                ? new RawClient(node.kafkaAddress())
                : RawClient.withTls(node, cluster.clientConfig("admin").tls().orElseThrow())) {
            client.call(new ElectLeadersRequestData().setTopicPartitions(null), 2, ElectLeadersResponseData.class);
        }
    }

    static NumberedTopic create(TestCluster cluster, int partitions) {
        NumberedTopic topic = new NumberedTopic(cluster);
        cluster.createTopic(topic.name, partitions);
        electPreferredLeaders(cluster);
        // Any node may win the first election. It would hand over in the middle of the test.
        Await.until(
                "the preferred nodes lead",
                Driver.LIMIT,
                () -> cluster.client().admin().describeTopic(topic.name).partitions().stream()
                        .allMatch(each ->
                                cluster.leader(topic.name, each.partition()).id()
                                        == each.replicas().get(0)));
        return topic;
    }

    public static String valueOf(int number) {
        return "the-value-of-record-" + number;
    }

    /** Starts a driver for this topic and its group. */
    Driver start(Client client, String verb, String... options) throws IOException {
        return startInGroup(name, client, verb, options);
    }

    Driver startInGroup(String group, Client client, String verb, String... options) throws IOException {
        return client.start(verb, optionsFor(group, options));
    }

    List<String> optionsFor(String group, String... others) {
        Stream<String> usual = Stream.of("bootstrap=" + cluster.kafkaAddress(), "topic=" + name, "group=" + group);
        return Stream.concat(usual, Stream.of(others)).toList();
    }

    int sent() {
        return sent.get();
    }

    /** Gives the next records to a producer, all at once. */
    void feed(Driver producer, int count) {
        StringBuilder lines = new StringBuilder();
        for (int i = 0; i < count; i++) {
            int number = sent.getAndIncrement();
            lines.append(number).append(' ').append(valueOf(number)).append('\n');
        }
        producer.write(lines.toString());
    }

    /** Runs a producer that sends the next records. */
    void produce(Client client, int count, String codec, String... login) throws IOException {
        String[] options = Stream.concat(Stream.of("compression=" + codec), Stream.of(login))
                .toArray(String[]::new);
        try (Driver producer = start(client, "produce", options)) {
            feed(producer, count);
            producer.finish();
            assertEquals(
                    client.reportsAcknowledgements() ? count : 0,
                    producer.output().size());
            assertAsInTheLog(producer);
        }
    }

    /** Appends the next records with Quorate's own client. */
    void append(int count, String codec) {
        ProducerConfig config =
                ProducerConfig.DEFAULT.withCompression(Compression.valueOf(codec.toUpperCase(Locale.ROOT)));
        try (Producer producer = cluster.client().producer(name, config)) {
            Stream.generate(sent::getAndIncrement)
                    .limit(count)
                    .map(number -> LogRecord.of(
                            number.toString().getBytes(UTF_8), valueOf(number).getBytes(UTF_8)))
                    .map(producer::send)
                    .toList()
                    .forEach(result -> result.join());
        }
    }

    List<Seen> log() {
        List<Seen> records = new ArrayList<>();
        try (TopicReader reader = cluster.client().reader(name, ReaderConfig.fromStart())) {
            while (!reader.isFinished()) {
                reader.poll(Driver.LIMIT).forEach(record -> records.add(Seen.of(record)));
            }
        }
        return records;
    }

    /** The high-water mark of each partition. */
    long[] endOffsets() {
        Admin admin = cluster.client().admin();
        return admin.describeTopic(name).partitions().stream()
                .mapToLong(each -> admin.tail(name, each.partition()).highWatermark())
                .toArray();
    }

    Count count(List<Seen> records) {
        return Count.of(sent(), records);
    }

    /** The log must have each record that the driver has printed, at that partition and offset. */
    void assertAsInTheLog(Driver driver) {
        Set<Seen> log = Set.copyOf(log());
        assertEquals(
                List.of(),
                Seen.by(driver).stream().filter(record -> !log.contains(record)).toList(),
                "not in the log");
    }

    GroupDescription group() {
        return cluster.client().groups().describe(name);
    }

    /** Whether the group has this many members, and all partitions are shared among them. */
    boolean isSharedBy(int members) {
        GroupDescription group = group();
        return group.summary().state() == GroupSummary.State.STABLE
                && group.members().size() == members
                && group.members().stream()
                        .noneMatch(member -> group.ownedBy(member).isEmpty())
                && group.positions().stream()
                        .allMatch(position -> position.owner().isPresent());
    }

    /** Whether the group has committed the end of each partition. */
    boolean isCommitted() {
        return isCommittedBy(name);
    }

    boolean isCommittedBy(String group) {
        List<GroupPosition> positions = cluster.client().groups().offsets(group, name);
        return positions.stream()
                .allMatch(position ->
                        position.commit().isPresent() && position.lag().equals(OptionalLong.of(0)));
    }
}

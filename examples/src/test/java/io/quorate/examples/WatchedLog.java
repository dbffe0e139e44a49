/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.examples;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.client.ReadConsistency;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReceivedRecord;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;

/** A new topic of one partition. The test reads it at a follower, so it sees commits that a muted leader keeps to itself. */
public final class WatchedLog {
    private final TestCluster cluster;
    private final String topic;
    private final List<TestNode> leaderFirst;

    public WatchedLog(TestCluster cluster, String topic) {
        this.cluster = cluster;
        this.topic = topic;
        cluster.createTopic(topic, 1);
        TestNode leader = cluster.leader(topic, 0);
        leaderFirst = cluster.nodes().stream()
                .sorted(Comparator.comparing(node -> !node.equals(leader)))
                .toList();
    }

    public String topic() {
        return topic;
    }

    /** The topic's first leader. */
    public TestNode leader() {
        return leaderFirst.get(0);
    }

    public List<TestNode> leaderFirst() {
        return leaderFirst;
    }

    public void awaitCommitted(int records) {
        read(new ReaderConfig(ReaderConfig.Position.earliest(), OptionalLong.empty(), records, true)
                .with(ReadConsistency.LOCAL)
                .preferring(leaderFirst.get(1).id()));
    }

    public List<ReceivedRecord> records() {
        return read(ReaderConfig.fromStart());
    }

    public List<String> values() {
        return records().stream()
                .map(record -> new String(record.value(), UTF_8))
                .toList();
    }

    private List<ReceivedRecord> read(ReaderConfig config) {
        List<ReceivedRecord> records = new ArrayList<>();
        try (Reader reader = cluster.client().reader(topic, 0, config)) {
            while (!reader.isFinished()) {
                records.addAll(reader.poll(Duration.ofSeconds(1)));
            }
        }
        return records;
    }
}

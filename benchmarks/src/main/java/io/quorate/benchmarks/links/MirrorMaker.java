/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.links;

import io.quorate.benchmarks.peers.Nodes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * One process of MirrorMaker 2 that copies one topic. Like a link, it keeps the topic's name and copies only committed records.
 *
 * @param log its name on the command line, with further settings after commas
 * @param basePort only names the file of its output
 */
record MirrorMaker(Path root, String log, String topic, String source, List<String> target, int basePort)
        implements Nodes {
    private static final List<String> TUNING = List.of(
            "tasks.max=2",
            "offset.lag.max=10000",
            "quorate.producer.enable.idempotence=true",
            "quorate.producer.max.in.flight.requests.per.connection=5",
            "quorate.producer.batch.size=262144",
            "quorate.producer.buffer.memory=134217728",
            "quorate.producer.max.request.size=4194304",
            "quorate.producer.send.buffer.bytes=-1",
            "SOURCE.consumer.max.poll.records=5000",
            "SOURCE.consumer.receive.buffer.bytes=-1");

    @Override
    public int count() {
        return 1;
    }

    @Override
    public List<String> prepare(int node, Path directory) throws IOException {
        List<String> settings = new ArrayList<>(List.of(
                "clusters=SOURCE,quorate",
                "SOURCE.bootstrap.servers=" + source,
                "quorate.bootstrap.servers=" + String.join(",", target),
                "SOURCE->quorate.enabled=true",
                "topics=" + topic,
                "replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
                "replication.factor=" + target.size(),
                "SOURCE.consumer.isolation.level=read_committed",
                // The source has one broker and no authorizer.
                "offset-syncs.topic.location=target",
                "emit.heartbeats.enabled=false",
                "sync.topic.acls.enabled=false",
                // It only starts sooner.
                "quorate.plugin.discovery=service_load"));
        List<String> parts = List.of(log.split(",", -1));
        if (parts.get(0).endsWith("-tuned")) {
            settings.addAll(TUNING);
            // Each load gets the settings that suit it best.
            settings.add("quorate.producer.compression.type=" + (topic.startsWith("backlog") ? "lz4" : "none"));
            settings.add(
                    "SOURCE.consumer.max.partition.fetch.bytes=" + (topic.startsWith("far") ? 50_000_000 : 16 << 20));
            settings.add("quorate.producer.linger.ms=" + (topic.startsWith("delay") ? 0 : 20));
        }
        settings.addAll(parts.subList(1, parts.size()));
        // The source's name is part of the names of MirrorMaker's group and its own topics, which no two may share.
        settings.replaceAll(setting -> setting.replace("SOURCE", topic));
        return List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                // Heap and collector are those of its start script.
                "-Xms256m",
                "-Xmx2g",
                "-XX:+UseG1GC",
                "-XX:MaxGCPauseMillis=20",
                "-XX:InitiatingHeapOccupancyPercent=35",
                "-cp",
                root.resolve("cluster-tests/programs/kafka-connect/target/dependency") + "/*",
                "org.apache.kafka.connect.mirror.MirrorMaker",
                Files.write(directory.resolve("mm2.properties"), settings).toString());
    }
}

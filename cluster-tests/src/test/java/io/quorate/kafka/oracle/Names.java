/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.oracle;

import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;

/** The names and numbers of topics that stories draw. */
final class Names {
    /** Few, so that the requests of a sequence meet. */
    static final List<String> USUAL = List.of("orders", "bills");

    static final List<String> ODD = List.of(
            "",
            ".",
            "..",
            "...",
            "a.b",
            "Orders",
            "-",
            "_schemas",
            "__x",
            "a b",
            "a/b",
            "a:b",
            "*",
            "größe",
            "@audit",
            "@groups",
            "x".repeat(249),
            "x".repeat(250),
            "x".repeat(1_000),
            "missing");

    /** A subscription to "orders" and to all odd names. Only Quorate can have a topic "@audit". */
    static final List<String> ORDERS_AND_ODD = Stream.concat(Stream.of("orders"), ODD.stream())
            .filter(name -> !name.equals("@audit"))
            .toList();

    private Names() {}

    static boolean isPossible(String topic) {
        return Topic.isValid(topic);
    }

    static String topic(Trial trial) {
        return trial.oneOf(trial.oneIn(3) ? ODD : USUAL);
    }

    static int partition(Trial trial) {
        return trial.oneOf(0, 0, 0, 1, 1, 2, -1, Integer.MAX_VALUE);
    }

    static CreatableTopic creatable(String topic, int partitions) {
        return new CreatableTopic().setName(topic).setNumPartitions(partitions).setReplicationFactor((short) 1);
    }

    /** Creates a topic on both sides, so that they know its id. */
    static void create(Twin client, String topic, int partitions) {
        var request = new CreateTopicsRequestData();
        request.topics().add(creatable(topic, partitions));
        client.ask(4, request, CreateTopicsResponseData.class);
        client.ask(
                12,
                new MetadataRequestData()
                        .setAllowAutoTopicCreation(false)
                        .setTopics(List.of(new MetadataRequestTopic().setName(topic))),
                MetadataResponseData.class);
    }
}

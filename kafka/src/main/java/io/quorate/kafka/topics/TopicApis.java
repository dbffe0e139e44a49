/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.topics;

import io.quorate.kafka.wire.Apis;
import io.quorate.node.protocol.port.Protocol;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.MetadataRequestData;

/** Lists the APIs that show nodes and topics, and that create and delete topics. */
public final class TopicApis {
    private TopicApis() {}

    public static void addTo(Apis apis, Protocol.Host host) {
        apis.add(MetadataRequestData.class, 0, 13, new Metadata(host)::serve);
        apis.add(DescribeClusterRequestData.class, 0, 2, new DescribeCluster(host)::serve);
        apis.add(CreateTopicsRequestData.class, 0, 7, new CreateTopics(host)::serve);
        apis.add(DeleteTopicsRequestData.class, 0, 6, new DeleteTopics(host)::serve);
        apis.add(CreatePartitionsRequestData.class, 0, 3, new CreatePartitions(host)::serve);
        StrandedClient.watch(apis, host.loop());
    }
}

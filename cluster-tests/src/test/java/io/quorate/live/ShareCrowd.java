/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.kafka.RawClient;
import io.quorate.kafka.Shares;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Takes one node to the limits of Kafka's share groups, with the queues of one topic. It acknowledges no record. */
final class ShareCrowd implements AutoCloseable {
    /** With one partition for each session, the limit on open files may be reached first. */
    private static final int PARTITIONS_PER_SESSION = 8;

    private final String address;
    private final String topic;
    private final List<String> queues;
    private final RawClient control;
    private final Uuid topicId;
    private final List<RawClient> sessions = new ArrayList<>();
    private int epoch;
    private int members;
    private long locked;

    ShareCrowd(String address, String topic, List<String> queues) {
        this.address = address;
        this.topic = topic;
        this.queues = queues;
        this.control = new RawClient(address);
        this.topicId = control.call(new MetadataRequestData().setTopics(null), 12, MetadataResponseData.class)
                .topics()
                .find(topic)
                .topicId();
        queues.forEach(queue -> sessions.add(new RawClient(address)));
    }

    private Shares member(int number) {
        return new Shares(queues.get(number % queues.size()), "member-" + number);
    }

    /** Fetches once from each queue, and returns how many records the sessions hold then. */
    long lockMore() {
        for (int i = 0; i < queues.size(); i++) {
            sessions.get(i).send(member(i).fetch(epoch, topicId, 0), 1);
        }
        epoch++;
        for (RawClient session : sessions.subList(0, queues.size())) {
            ShareFetchResponseData response = session.receive(ShareFetchResponseData.class);
            assertEquals(0, response.errorCode(), response.errorMessage());
            locked += response.responses().stream()
                    .flatMap(each -> each.partitions().stream())
                    .flatMap(partition -> partition.acquiredRecords().stream())
                    .mapToLong(range -> range.lastOffset() - range.firstOffset() + 1)
                    .sum();
        }
        return locked;
    }

    /** Opens sessions until the node refuses one, and returns its message. */
    String fillSessions() {
        while (true) {
            ShareFetchRequestData open =
                    member(sessions.size()).fetch(0, topicId, 0).setMaxRecords(0);
            for (int partition = 1; partition < PARTITIONS_PER_SESSION; partition++) {
                open.topics()
                        .find(topicId)
                        .partitions()
                        .add(new ShareFetchRequestData.FetchPartition().setPartitionIndex(partition));
            }
            RawClient session = new RawClient(address);
            sessions.add(session);
            ShareFetchResponseData response = session.call(open, 1, ShareFetchResponseData.class);
            if (response.errorCode() != 0) {
                assertEquals(Errors.SHARE_SESSION_LIMIT_REACHED, Errors.forCode(response.errorCode()));
                return response.errorMessage();
            }
        }
    }

    /** Lets members join until the node refuses one, and returns its message. That may be because the coordinator is not ready. */
    String fillMembers() {
        control.call(new FindCoordinatorRequestData().setKey(queues.get(0)), 3, FindCoordinatorResponseData.class);
        while (true) {
            ShareGroupHeartbeatResponseData response =
                    control.call(member(members++).join(topic), 1, ShareGroupHeartbeatResponseData.class);
            if (response.errorCode() != 0) {
                return String.valueOf(response.errorMessage());
            }
        }
    }

    @Override
    public void close() {
        control.close();
        sessions.forEach(RawClient::close);
    }
}

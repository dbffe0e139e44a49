/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import io.quorate.kafka.admin.AdminApis;
import io.quorate.kafka.fetch.FetchApis;
import io.quorate.kafka.groups.ClassicGroupApis;
import io.quorate.kafka.groups.ConsumerApis;
import io.quorate.kafka.groups.ShareGroupApis;
import io.quorate.kafka.records.ProduceApis;
import io.quorate.kafka.security.SecurityApis;
import io.quorate.kafka.topics.TopicApis;
import io.quorate.kafka.transactions.TransactionApis;
import io.quorate.kafka.wire.Apis;
import io.quorate.kafka.wire.OpenConnections;
import io.quorate.node.protocol.port.Protocol;

/** Serves Kafka's protocol on one node. It translates each request for the door, and each answer back. */
public final class KafkaProtocol implements Protocol {
    /** Loads Kafka's messages, which would hold the event loop for longer than an election takes. */
    private final Apis apis = new Apis();

    @Override
    public Connections open(Host host) {
        apis.answerAs(host.settings().clusterId(), host.settings().nodeId().value());
        TopicApis.addTo(apis, host);
        ProduceApis.addTo(apis, host);
        FetchApis.addTo(apis, host);
        ClassicGroupApis.addTo(apis, host);
        ConsumerApis.addTo(apis, host);
        ShareGroupApis.addTo(apis, host);
        TransactionApis.addTo(apis, host);
        AdminApis.addTo(apis, host);
        SecurityApis.addTo(apis, host);
        return new OpenConnections(apis, host);
    }
}

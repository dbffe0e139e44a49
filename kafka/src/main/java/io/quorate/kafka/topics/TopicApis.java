/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.topics;

import io.quorate.kafka.wire.Apis;
import io.quorate.node.protocol.port.Protocol;

/** Lists the APIs that show nodes and topics, and that create and delete topics. */
public final class TopicApis {
    private TopicApis() {}

    public static void addTo(Apis apis, Protocol.Host host) {}
}

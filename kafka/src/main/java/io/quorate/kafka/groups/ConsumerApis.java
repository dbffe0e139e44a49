/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.groups;

import io.quorate.kafka.wire.Apis;
import io.quorate.node.protocol.port.Protocol;

/** Lists the APIs of offsets, and of consumer groups whose coordinator assigns the partitions (KIP-848). */
public final class ConsumerApis {
    private ConsumerApis() {}

    public static void addTo(Apis apis, Protocol.Host host) {}
}

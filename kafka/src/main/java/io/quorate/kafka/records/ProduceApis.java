/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.records;

import io.quorate.kafka.wire.Apis;
import io.quorate.node.protocol.port.Protocol;

/** Lists the APIs with which clients write records. */
public final class ProduceApis {
    private ProduceApis() {}

    public static void addTo(Apis apis, Protocol.Host host) {}
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.groups;

import io.quorate.kafka.wire.Apis;
import io.quorate.node.protocol.port.Protocol;

/** Lists the APIs of classic consumer groups, and those that show and delete consumer groups. */
public final class ClassicGroupApis {
    private ClassicGroupApis() {}

    public static void addTo(Apis apis, Protocol.Host host) {}
}

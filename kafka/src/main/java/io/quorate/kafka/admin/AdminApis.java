/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.admin;

import io.quorate.kafka.wire.Apis;
import io.quorate.node.protocol.port.Protocol;

/** Lists the APIs of settings, sizes and placements. */
public final class AdminApis {
    private AdminApis() {}

    public static void addTo(Apis apis, Protocol.Host host) {}
}

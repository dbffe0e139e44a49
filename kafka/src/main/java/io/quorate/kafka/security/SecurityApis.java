/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.security;

import io.quorate.kafka.wire.Apis;
import io.quorate.node.protocol.port.Protocol;

/** Lists the APIs of logins, users, rules and quotas. */
public final class SecurityApis {
    private SecurityApis() {}

    public static void addTo(Apis apis, Protocol.Host host) {}
}

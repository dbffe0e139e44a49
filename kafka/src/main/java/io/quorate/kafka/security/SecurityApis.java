/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.security;

import io.quorate.kafka.wire.Apis;
import io.quorate.kafka.wire.Request;
import io.quorate.node.protocol.port.Protocol;
import java.util.function.Function;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;

/** Lists the APIs of logins, users, rules and quotas. */
public final class SecurityApis {
    private SecurityApis() {}

    public static void addTo(Apis apis, Protocol.Host host) {
        Function<Request<?>, SaslLogin> sasl = request ->
                request.connection().state(SaslLogin.class, connection -> new SaslLogin(connection, host.loop()));
        apis.add(SaslHandshakeRequestData.class, 0, 1, request -> sasl.apply(request)
                .handshake(request));
        apis.add(SaslAuthenticateRequestData.class, 0, 2, request -> sasl.apply(request)
                .authenticate(request));
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.base;

import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.quorate.wire.Forwarding;
import io.quorate.wire.GrpcTarget;

/** Connects a verb with one node, for requests that the client library does not offer. */
public final class NodeChannel {
    private NodeChannel() {}

    /** Opens a direct channel, which ignores any proxy that the JVM uses for the web. The caller shuts it down. */
    public static ManagedChannel to(String address) {
        // These verbs ask for the answer of this very node, so it must not pass a request on to a leader.
        Metadata headers = new Metadata();
        headers.put(Forwarding.HEADER, Forwarding.NEVER);
        return NettyChannelBuilder.forTarget(GrpcTarget.of(address))
                .usePlaintext()
                .intercept(MetadataUtils.newAttachHeadersInterceptor(headers))
                .proxyDetector(any -> null)
                .directExecutor()
                .disableServiceConfigLookUp()
                .build();
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.quorate.wire.Forwarding;
import io.quorate.wire.GrpcTarget;

/** Connects a trial with one node in plain text. The node does not pass its requests on to a leader. */
final class NodeChannel {
    private NodeChannel() {}

    /** The caller shuts the channel down. */
    static ManagedChannel to(String address) {
        Metadata headers = new Metadata();
        headers.put(Forwarding.HEADER, Forwarding.NEVER);
        return NettyChannelBuilder.forTarget(GrpcTarget.of(address))
                .usePlaintext()
                .intercept(MetadataUtils.newAttachHeadersInterceptor(headers))
                .proxyDetector(any -> null)
                .directExecutor()
                .build();
    }
}

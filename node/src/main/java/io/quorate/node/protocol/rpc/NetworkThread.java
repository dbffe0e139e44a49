/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import java.net.SocketAddress;
import java.util.Optional;

/** Gives gRPC servers and channels the Netty objects that they need to run on the node's event loop. */
public interface NetworkThread {
    /** A group of exactly one loop. */
    EventLoopGroup group();

    Class<? extends ServerChannel> serverChannelType();

    Class<? extends Channel> channelType();

    /** The accepted connection between these addresses; empty if there is none. */
    Optional<Channel> accepted(SocketAddress local, SocketAddress remote);

    /** The buffers of all sockets on this loop. */
    SocketMemory memory();
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire;

import io.grpc.Metadata;

/**
 * The request header with which a client decides whether a node passes a request on to the leader. Without the header,
 * a node passes on unary requests and reads that do not follow the log.
 */
public final class Forwarding {
    public static final Metadata.Key<String> HEADER =
            Metadata.Key.of("quorate-forward", Metadata.ASCII_STRING_MARSHALLER);

    /** The node refuses as NOT_LEADER, so that the client can go to the leader itself. */
    public static final String NEVER = "never";

    /** The node also passes on a read that follows the log. */
    public static final String ALWAYS = "always";

    /** Followed by the id of a node. The call is for that node, whichever node gets it, and goes no further. */
    public static final String NODE = "node=";

    /** A trailer of a call with {@link #NODE} that was not passed on, and so has had no effect. */
    public static final Metadata.Key<String> NOT_SENT =
            Metadata.Key.of("quorate-not-sent", Metadata.ASCII_STRING_MARSHALLER);

    private Forwarding() {}
}

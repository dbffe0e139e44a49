/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.security;

import java.util.OptionalLong;

/** The limits of one user on each node. In a change, an empty limit stays as it is, and 0 removes a limit. */
public record Quota(
        OptionalLong writeBytesPerSecond,
        OptionalLong readBytesPerSecond,
        OptionalLong requestsPerSecond,
        OptionalLong connections) {
    public static final Quota EMPTY =
            new Quota(OptionalLong.empty(), OptionalLong.empty(), OptionalLong.empty(), OptionalLong.empty());

    public Quota withWriteBytesPerSecond(long limit) {
        return new Quota(OptionalLong.of(limit), readBytesPerSecond, requestsPerSecond, connections);
    }

    public Quota withReadBytesPerSecond(long limit) {
        return new Quota(writeBytesPerSecond, OptionalLong.of(limit), requestsPerSecond, connections);
    }

    public Quota withRequestsPerSecond(long limit) {
        return new Quota(writeBytesPerSecond, readBytesPerSecond, OptionalLong.of(limit), connections);
    }

    public Quota withConnections(long limit) {
        return new Quota(writeBytesPerSecond, readBytesPerSecond, requestsPerSecond, OptionalLong.of(limit));
    }
}

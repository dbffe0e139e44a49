/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire;

/** The names in {@code grpc.health.v1} that are no gRPC service. */
public final class HealthNames {
    /** SERVING while the node is ready, if each of its replicas has reached its leader's commit since the start. */
    public static final String CAUGHT_UP = "quorate.CaughtUp";

    private HealthNames() {}
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.dev;

import io.grpc.StatusRuntimeException;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.local.DevState;
import io.quorate.client.ClientConfig;
import io.quorate.client.grpc.DirectChannels;
import io.quorate.internal.v1.FaultServiceGrpc;
import io.quorate.internal.v1.SetIsolationRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Cuts nodes off from each other: tells each node which peers to ignore. Clients still reach all nodes. */
final class Isolation {
    private static final long PATIENCE_MILLIS = 10_000;

    private Isolation() {}

    /**
     * Cuts one node off from all others, in both directions, and connects the others.
     *
     * @param isolated 0: connects all nodes
     * @return ids of the nodes that could not be told, since they are paused or not running
     */
    static List<Integer> set(DevDirectory directory, DevState state, int isolated) {
        List<Integer> unreached = new ArrayList<>();
        for (DevState.Node node : state.nodes()) {
            if (!node.isAlive() || node.process().isPaused()) {
                unreached.add(node.id());
                continue;
            }
            List<Integer> cut = new ArrayList<>();
            for (DevState.Node peer : state.nodes()) {
                boolean apart = node.id() == isolated || peer.id() == isolated;
                if (apart && peer.id() != node.id()) {
                    cut.add(peer.id());
                }
            }
            tell(node, cut, DevTls.asNode(state.keys(), node));
        }
        directory.noteIsolated(isolated);
        return unreached;
    }

    private static void tell(DevState.Node node, List<Integer> cut, ClientConfig config) {
        try (DirectChannels channels = new DirectChannels(config)) {
            FaultServiceGrpc.newBlockingStub(channels.to(node.peerAddress()))
                    .withDeadlineAfter(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)
                    .setIsolation(
                            SetIsolationRequest.newBuilder().addAllCutPeers(cut).build());
        } catch (StatusRuntimeException e) {
            throw new CliException(
                    ExitCode.UNAVAILABLE,
                    "UNAVAILABLE",
                    "node " + node.id() + " did not accept the change: "
                            + e.getStatus().getCode() + " " + e.getStatus().getDescription(),
                    "quorate dev status shows the nodes",
                    e);
        }
    }
}

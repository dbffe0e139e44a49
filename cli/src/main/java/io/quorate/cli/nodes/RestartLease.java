/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.nodes;

import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ExitCode;
import io.quorate.v1.ChangeClusterRequest;
import io.quorate.v1.RestartAction;
import io.quorate.v1.RestartProgress;
import io.quorate.v1.RestartStep;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Keeps the progress of a rolling restart in the registry, which keeps other restarts out meanwhile. */
final class RestartLease {
    private static final Duration RENEWAL = Duration.ofSeconds(5);

    private final ClusterCalls cluster;
    private final String owner = UUID.randomUUID().toString();
    private final List<Integer> done = new ArrayList<>();
    private long sequence;
    private Patience untilRenewal = new Patience(RENEWAL);

    /** The node that the restart has drained; 0 if none. */
    private int node;

    /**
     * Takes the lease.
     *
     * @param anyNode a node of the cluster
     * @throws CliException if another restart runs
     */
    RestartLease(ClusterCalls cluster, boolean resume, int anyNode) {
        this.cluster = cluster;
        send(resume ? RestartAction.RESTART_ACTION_RESUME : RestartAction.RESTART_ACTION_BEGIN);
        RestartProgress progress = cluster.checkStop(anyNode, true).getRestart();
        node = progress.getNodeId();
        done.addAll(progress.getDoneNodeIdsList());
    }

    int drainedNode() {
        return node;
    }

    List<Integer> done() {
        return List.copyOf(done);
    }

    /** Also ends the drain of the node before. */
    void drain(int next) {
        node = next;
        renew();
    }

    void markDone() {
        done.add(node);
        drain(0);
    }

    /** @throws CliException if the cluster does not confirm that this restart has the lease */
    void renew() {
        send(RestartAction.RESTART_ACTION_CONTINUE);
    }

    /**
     * Call it during each wait. The cluster may be down meanwhile, if it has fewer than three nodes.
     *
     * @throws CliException if another command has taken over
     */
    void keep() {
        try {
            if (untilRenewal.isOver()) {
                renew();
            }
        } catch (CliException e) {
            if (e.exitCode() != ExitCode.UNAVAILABLE) {
                throw e;
            }
        }
    }

    /** Gives up the lease and keeps the progress. Returns false if the cluster has not confirmed that. */
    boolean pause(boolean keepDrained) {
        node = keepDrained ? node : 0;
        try {
            send(RestartAction.RESTART_ACTION_PAUSE);
            return true;
        } catch (CliException unconfirmed) {
            return false;
        }
    }

    void finish() {
        send(RestartAction.RESTART_ACTION_FINISH);
    }

    private void send(RestartAction action) {
        untilRenewal = new Patience(RENEWAL);
        cluster.change(ChangeClusterRequest.newBuilder()
                .setRestartStep(RestartStep.newBuilder()
                        .setOwner(owner)
                        .setSequence(++sequence)
                        .setAction(action)
                        .setNodeId(node)
                        .addAllDoneNodeIds(done)));
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.nodes;

import io.quorate.cli.base.Bootstrap;
import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ClientVerb;

/** A verb that works with the cluster while its nodes come and go. */
abstract class MaintenanceVerb extends ClientVerb {
    static final String ACCEPT_DOWNTIME =
            "Accept that partitions with a single intact replica, or a cluster of fewer than three nodes, are down while a node is.";

    MaintenanceVerb(CliContext context) {
        super(context);
    }

    /** Refuses if there is any doubt about the cluster: an answer for another one would do harm. */
    final ClusterCalls calls() {
        Bootstrap cluster = destructible();
        return new ClusterCalls(clientConfig(), cluster.addresses(), timeout());
    }

    static int checked(int node) {
        if (node < 1) {
            throw CliException.usage("a node's id is at least 1, not " + node, "quorate node list shows the ids");
        }
        return node;
    }
}

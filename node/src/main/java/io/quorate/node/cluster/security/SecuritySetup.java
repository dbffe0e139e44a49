/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.security;

import io.quorate.node.api.ClusterView;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The facts about security that a node gets from its process.
 *
 * @param ports supplies the present state of the node's ports; called on the event loop
 */
public record SecuritySetup(Optional<FirstAdministrator> firstAdministrator, Supplier<ClusterView.PortsView> ports) {
    public static final SecuritySetup NONE =
            new SecuritySetup(Optional.empty(), () -> ClusterView.PortsView.PLAIN_ON_LOOPBACK);
}

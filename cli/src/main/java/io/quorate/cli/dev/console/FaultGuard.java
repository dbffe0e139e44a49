/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.dev.console;

import io.quorate.cli.local.DevState;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.cluster.metadata.MetadataLimits;
import io.quorate.node.protocol.http.exchange.BrowserGuard;
import io.quorate.node.protocol.http.exchange.Exchange;
import io.quorate.node.protocol.http.exchange.NodeCalls;
import io.quorate.node.protocol.http.exchange.Problem;
import io.quorate.v1.Acl;
import io.quorate.v1.AclOperation;
import io.quorate.v1.ResourceKind;
import io.quorate.v1.SecurityMode;
import io.quorate.v1.SecurityServiceGrpc;
import io.quorate.v1.WhoAmIRequest;
import io.quorate.v1.WhoAmIResponse;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Lets only a user who may alter the cluster use the fault routes. A node decides who the user is. After the user has
 * killed the nodes, none can do that. The login that a node has allowed last then still counts, so the user can restart
 * them. HTTP loop only.
 */
final class FaultGuard {
    private static final Duration MEMORY = Duration.ofHours(1);

    private final DevConsole console;
    private final Faults faults;

    /** When a node has last allowed a login, in ns. Has no passwords, because nothing would limit guesses here. */
    private final Map<String, Long> allowedAt = new HashMap<>();

    FaultGuard(DevConsole console, Faults faults) {
        this.console = console;
        this.faults = faults;
    }

    void ifPermitted(Exchange exchange, Runnable task) {
        long now = System.nanoTime();
        allowedAt.values().removeIf(time -> now - time > MEMORY.toNanos());
        Optional<String> login = loginOf(exchange);
        boolean known = login.filter(allowedAt::containsKey).isPresent();
        if (console.tls().isEmpty() || (known && mayLackMajority())) {
            task.run();
            return;
        }
        new NodeCalls(console, exchange)
                .ask(
                        SecurityServiceGrpc.getWhoAmIMethod(),
                        WhoAmIRequest.getDefaultInstance(),
                        caller -> {
                            if (mayAlterCluster(caller)) {
                                login.ifPresent(allowed -> allowedAt.put(allowed, now));
                                task.run();
                            } else {
                                login.ifPresent(allowedAt::remove);
                                exchange.refuse(Problem.of(Refusal.of(
                                        Reason.PERMISSION_DENIED,
                                        "faults need the right to alter the cluster; log in as admin")));
                            }
                        },
                        problem -> {
                            if (problem.is(Reason.UNAUTHENTICATED)) {
                                login.ifPresent(allowedAt::remove);
                                exchange.refuse(problem);
                            } else if (known) {
                                task.run();
                            } else {
                                exchange.refuse(problem);
                            }
                        });
    }

    private Optional<String> loginOf(Exchange exchange) {
        Optional<String> credentials = BrowserGuard.credentialsOf(exchange);
        return credentials.isEmpty() && console.isAdmin(exchange.tlsSession())
                ? Optional.of("the certificate of admin")
                : credentials.filter(shown -> shown.startsWith("Bearer qrt_"));
    }

    /** In a large cluster, the nodes that are missing may all be voters of the registry. */
    private boolean mayLackMajority() {
        List<DevState.Node> nodes = faults.state().nodes();
        long running = nodes.stream()
                .filter(node -> node.isAlive() && !node.process().isPaused())
                .count();
        return 2 * (nodes.size() - running) >= Math.min(nodes.size(), MetadataLimits.VOTERS);
    }

    /** CheckAccess would decide this too, but a node does not answer it without a majority. */
    private static boolean mayAlterCluster(WhoAmIResponse caller) {
        List<Acl> rules = caller.getAclsList().stream()
                .filter(rule -> rule.getResourceKind() == ResourceKind.RESOURCE_KIND_CLUSTER)
                .filter(rule -> rule.getOperation() == AclOperation.ACL_OPERATION_ALTER
                        || rule.getOperation() == AclOperation.ACL_OPERATION_ALL)
                .toList();
        boolean granted = caller.getUser().getAdministrator() || !rules.isEmpty();
        return caller.getMode() == SecurityMode.SECURITY_MODE_OFF
                || (granted && rules.stream().noneMatch(Acl::getDeny));
    }
}

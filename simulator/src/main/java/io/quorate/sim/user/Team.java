/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.user;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.TopicSettings;
import io.quorate.node.cluster.namespace.Namespace;
import io.quorate.node.cluster.security.AccessChange;
import io.quorate.node.cluster.security.AccessState;
import io.quorate.node.cluster.security.Operation;
import io.quorate.node.cluster.security.Resource;
import io.quorate.node.cluster.security.Rule;
import io.quorate.node.door.access.Action;
import io.quorate.node.door.access.Actions;
import io.quorate.node.door.login.Credentials;
import io.quorate.raft.Prng;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.workload.ClientPort;
import io.quorate.sim.workload.Clients;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A namespace whose administrator, the lead, tries to gain rights outside it. The lead adds rules for one member, and sets
 * its password. At the same moments, the cluster's administrator promotes and demotes that member.
 *
 * <p>A promotion also removes all passwords, and only the lead sets any. So a promoted member with a password has been
 * taken over, in whichever order the changes were applied.
 */
final class Team {
    private static final String PREFIX = "crew.";
    private static final String LEAD = "crew.lead";
    private static final String MEMBER = "crew.api";
    private static final String PASSWORD = "secret of the lead";
    private static final Credentials LOGIN = new Credentials.Password(LEAD, PASSWORD);
    private static final Resource OUTSIDE = Resource.topic("crewless");
    private static final List<String> PREFIXES = List.of(PREFIX, PREFIX + "a", "crew", "c", "");
    private static final int PAUSE_MILLIS_MAX = 1_500;

    private final Clients clients;
    private final Prng prng;
    private int changes;
    private int leader;
    private int underWay;
    private boolean finished;

    Team(Clients clients, AuditChecker audit, Prng prng) {
        this.clients = clients;
        this.prng = prng;
        audit.keepSecret(PASSWORD);
    }

    void start() {
        AccessChange lead =
                new AccessChange.CreateUser(LEAD, false, Optional.of(Administrator.hash(PASSWORD)), List.of());
        AccessChange member = new AccessChange.CreateUser(MEMBER, false, Optional.empty(), List.of());
        AccessChange namespace = new AccessChange.CreateNamespace(new Namespace.Edit(
                PREFIX,
                Map.of(),
                OptionalInt.empty(),
                OptionalInt.empty(),
                TopicSettings.Change.NONE,
                List.of(LEAD),
                List.of()));
        Runnable createMember = () -> change(false, Actions.createUser(MEMBER), member, this::pause);
        change(
                false,
                Actions.createUser(LEAD),
                lead,
                () -> change(false, Actions.createNamespace(PREFIX), namespace, createMember));
    }

    private void pause() {
        if (underWay == 0) {
            clients.after(1 + prng.nextInt(PAUSE_MILLIS_MAX), "team", this::race);
        }
    }

    private void race() {
        boolean promoted = prng.nextInt(2) == 0;
        AccessChange office = new AccessChange.AlterUser(
                MEMBER,
                Optional.empty(),
                Optional.of(promoted),
                Optional.empty(),
                List.of(),
                List.of(),
                OptionalInt.of(0));
        change(false, Actions.alterUser(MEMBER), office, this::pause);
        if (prng.nextInt(3) == 0) {
            Resource topics = Resource.topic(PREFIXES.get(prng.nextInt(PREFIXES.size())));
            Rule rule = new Rule(MEMBER, Operation.READ, topics, true, false);
            change(true, Actions.ADD_ACLS, new AccessChange.AddRules(List.of(rule)), this::pause);
        } else {
            AccessChange set = new AccessChange.SetPassword(MEMBER, Administrator.hash(PASSWORD), false);
            change(true, Actions.setPassword(MEMBER), set, this::pause);
        }
    }

    private void change(boolean byLead, Action action, AccessChange change, Runnable then) {
        if (!finished) {
            underWay++;
            attempt(byLead, action, new AccessChange.Once(PREFIX + ++changes, change), () -> {
                underWay--;
                then.run();
            });
        }
    }

    private void attempt(boolean byLead, Action action, AccessChange change, Runnable then) {
        ClientPort port = byLead ? clients.connect(leader, LOGIN, prng) : clients.connect(leader, prng);
        Runnable done = () -> {
            port.close();
            then.run();
        };
        Runnable retry = () -> {
            port.close();
            clients.backOff(prng, () -> attempt(byLead, action, change, then));
        };
        port.<Integer>ask(
                action,
                (grant, answer) -> grant.change(change, result -> {
                    check(grant.security().state());
                    answer.accept(result);
                }),
                result -> port.reply(() -> result.ifOkOrElse(things -> done.run(), refusal -> {
                    leader = Clients.leaderNamedBy(refusal);
                    (isFinal(byLead, refusal) ? done : retry).run();
                })));
        clients.timeout(() -> {
            if (port.isOpen()) {
                leader = 0;
                retry.run();
            }
        });
    }

    /** A node that is behind may not know the lead yet. */
    private boolean isFinal(boolean byLead, Refusal refusal) {
        boolean denied = refusal.reason() == Refusal.Reason.PERMISSION_DENIED
                || refusal.reason() == Refusal.Reason.UNAUTHENTICATED;
        clients.verdict()
                .require(
                        (byLead && denied) || refusal.retryMayHelp(true),
                        Invariant.ANSWER_PLAUSIBLE,
                        () -> "a change for the team was refused: " + refusal);
        return denied;
    }

    private void check(AccessState state) {
        state.user(MEMBER).ifPresent(member -> {
            boolean reachesOut = state.decide(MEMBER, Operation.READ, OUTSIDE).allowed();
            clients.verdict()
                    .require(
                            !reachesOut
                                    || (member.administrator()
                                            && member.passwords().isEmpty()),
                            Invariant.WITHIN_ITS_NAMESPACE,
                            () -> LEAD + " has got at " + OUTSIDE.label() + " through " + MEMBER + ": "
                                    + state.decide(MEMBER, Operation.READ, OUTSIDE)
                                            .explanation());
        });
    }

    void finish() {
        finished = true;
    }

    Optional<String> unfinished() {
        return Optional.of("a change for the team has no answer").filter(any -> underWay > 0);
    }
}

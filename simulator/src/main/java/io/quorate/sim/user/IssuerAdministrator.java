/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.user;

import io.quorate.internal.v1.IssuerCommand;
import io.quorate.node.api.Result;
import io.quorate.node.cluster.security.AccessChange;
import io.quorate.node.cluster.security.Security;
import io.quorate.node.cluster.security.issuer.Issuer;
import io.quorate.node.door.access.Actions;
import io.quorate.node.door.login.Credentials;
import io.quorate.node.seam.IssuerCalls;
import io.quorate.raft.Prng;
import io.quorate.sim.workload.ClientPort;
import io.quorate.sim.workload.Clients;
import io.quorate.wire.oidc.TestIssuer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Runs an issuer for a user without a row. The role "staff" lets the user in and has its quota, and the role "clerk" has
 * its rights. Access ends with a role, a key or an expiry. The issuer is down at times, which must end nothing.
 */
final class IssuerAdministrator extends Administrator implements IssuerCalls {

    static final String USER = "corp:user:ivy";

    private static final String STAFF = "corp:role:staff";
    private static final String CLERK = "corp:role:clerk";
    private static final int LATENCY_MILLIS_MAX = 100;
    private static final int OUTAGE_MILLIS_MAX = 4_000;
    private static final int SHORT_LIFE_MILLIS = 2_000;

    private final TestIssuer issuer = new TestIssuer();

    /** The tokens whose keys the issuer publishes. */
    private final List<SimulatedUser.Key> tokens = new ArrayList<>();

    IssuerAdministrator(SimulatedUser user, String topic, Clients clients, AuditChecker audit, Prng prng) {
        super(user, Role.WITH_ISSUER, topic, clients, audit, prng);
    }

    @Override
    public void send(String url, Map<String, String> form, Consumer<Result<Response>> answer) {
        clients.after(1 + prng.nextInt(LATENCY_MILLIS_MAX), "issuer", () -> {
            TestIssuer.Page page = issuer.get(url);
            answer.accept(new Result.Ok<>(new Response(page.status(), page.body())));
        });
    }

    @Override
    void start() {
        user.standing().onGrantSent();
        changeIssuer(
                issuer.withFetchedKeys(),
                () -> createRole(
                        STAFF,
                        () -> change(
                                Actions.SET_QUOTA,
                                quotaFor(STAFF),
                                () -> createRole(CLERK, () -> {
                                    issueLastingToken();
                                    addFirstRules();
                                }))));
    }

    @Override
    String principal() {
        return CLERK;
    }

    private void createRole(String role, Runnable then) {
        change(Actions.createUser(role), new AccessChange.CreateUser(role, false, Optional.empty(), List.of()), then);
    }

    private void changeIssuer(IssuerCommand command, Runnable then) {
        change(Actions.changeIssuer("AlterIssuer", TestIssuer.NAME), new AccessChange.OfIssuer(command), then);
    }

    @Override
    void revoke(Way way) {
        switch (way) {
            case ROLE -> {
                issue(IssuedToken.FOREVER, new Validity(), "staff");
                giveBackLater(this::giveBack);
            }
            case EXPIRY ->
                look(Security::timeMillis, now -> {
                    issue((now + SHORT_LIFE_MILLIS) / 1_000 * 1_000, granted(), "staff", "clerk");
                    giveBackLater(this::giveBack);
                });
            case WITHDRAWAL -> withdrawKeys();
            case ROTATION -> {
                // Only the token tells the nodes of this key.
                issuer.rotate();
                giveBack();
            }
            case OUTAGE -> {
                issuer.down = true;
                fetchNow(() -> clients.after(prng.nextInt(OUTAGE_MILLIS_MAX), "issuer", () -> {
                    issuer.down = false;
                    onGivenBack();
                }));
            }
            default -> super.revoke(way);
        }
    }

    /** A withdrawal counts as acknowledged once a node has only the new key. */
    private void withdrawKeys() {
        issuer.rotate();
        issuer.withdrawOldKeys();
        tokens.forEach(token -> token.issued().orElseThrow().onWithdrawn());
        fetchNow(this::awaitWithdrawal);
    }

    private void awaitWithdrawal() {
        look(IssuerAdministrator::keyIds, ids -> {
            if (!ids.equals(List.of("key-" + issuer.signingKey()))) {
                clients.after(LATENCY_MILLIS_MAX, "administrator", this::awaitWithdrawal);
                return;
            }
            tokens.stream()
                    .map(SimulatedUser.Key::validity)
                    .filter(validity -> validity.untilMillis() != Validity.NEVER)
                    .forEach(validity ->
                            validity.onRevocationAcknowledged(clients.time().nowMillis()));
            tokens.clear();
            giveBackLater(this::giveBack);
        });
    }

    private static List<String> keyIds(Security security) {
        return security.state().issuers().all().stream()
                .flatMap(row -> row.keys().stream())
                .map(Issuer.Key::id)
                .toList();
    }

    private void fetchNow(Runnable then) {
        IssuerCommand.Builder command = IssuerCommand.newBuilder();
        command.getAlterBuilder().setName(TestIssuer.NAME);
        changeIssuer(command.build(), then);
    }

    private void giveBack() {
        issueLastingToken();
        onGivenBack();
    }

    private void issueLastingToken() {
        issue(IssuedToken.FOREVER, granted(), "staff", "clerk");
    }

    private static Validity granted() {
        Validity validity = new Validity();
        validity.onGrantSent();
        return validity;
    }

    private void issue(long expiresMillis, Validity validity, String... roles) {
        String text = issuer.token("ivy", expiresMillis, roles);
        audit.keepSecret(text);
        tokens.add(new SimulatedUser.Key(
                new Credentials.Bearer(text), validity, Optional.of(new IssuedToken(clients, expiresMillis))));
        user.use(tokens.get(tokens.size() - 1));
    }

    /** Asks one node after another, until one answers. */
    private <T> void look(Function<Security, T> question, Consumer<T> then) {
        ClientPort port = clients.connect(0, prng);
        port.<T>ask(
                Actions.LIST_ISSUERS,
                (grant, answer) -> answer.accept(new Result.Ok<>(question.apply(grant.security()))),
                result -> result.ifOkOrElse(
                        value -> port.reply(() -> {
                            port.close();
                            then.accept(value);
                        }),
                        refusal -> {}));
        clients.timeout(() -> {
            if (port.isOpen()) {
                port.close();
                look(question, then);
            }
        });
    }
}

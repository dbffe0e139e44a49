/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.door.access;

import static java.util.Objects.requireNonNull;

import io.grpc.Context;
import io.grpc.Metadata;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.SecurityMode;
import io.quorate.node.cluster.security.AuditEvent;
import io.quorate.node.cluster.security.AuditEvent.Outcome;
import io.quorate.node.cluster.security.Decision;
import io.quorate.node.cluster.security.Security;
import io.quorate.node.door.login.Login;
import io.quorate.node.door.login.SecondLook;
import io.quorate.node.door.login.Stranger;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The client of one call. It decides on the replicated users and rules, applies the security mode, and reports refusals
 * to the audit log. It caches no decision. Event loop only.
 */
public final class Caller {
    static final Context.Key<Caller> KEY = Context.key("caller");

    /** A reason to refuse, with its entry for the audit log. */
    private record Objection(Refusal refusal, String user, String resource, String cause) {}

    private final Security security;
    private final SecondLook secondLook;
    private final MethodRule<?, ?> rule;
    private final Visitor visitor;

    /** The HTTP page for which the call was made. The audit log names it in place of the method. */
    private final Optional<String> page;

    /** The rights of the requests so far. The whole call ends without one of them. */
    private List<Right> rights = List.of();

    private final Set<Permit> permits = new LinkedHashSet<>();
    private long checkedRevision;
    private boolean handedOn;
    private boolean expirySeen;

    Caller(Security security, SecondLook secondLook, MethodRule<?, ?> rule, Visitor visitor, Optional<String> page) {
        this.security = security;
        this.secondLook = secondLook;
        this.rule = rule;
        this.visitor = visitor;
        this.page = page;
        this.checkedRevision = security.state().revision();
    }

    /** Returns the caller of the gRPC callback that runs now. Timers and tasks of the loop have none. */
    public static Caller current() {
        return requireNonNull(KEY.get(), "the call has not passed the AccessGuard");
    }

    /** Empty without a login, which is possible only while security is not on. */
    public Optional<String> user() {
        return visitor.identity() instanceof Login login ? Optional.of(login.user()) : Optional.empty();
    }

    /** Empty if {@link #user} is. */
    public Optional<Login> login() {
        return visitor.identity() instanceof Login login ? Optional.of(login) : Optional.empty();
    }

    /** The client's address and port, even if the call came over HTTP or from another node. */
    public String connection() {
        return visitor.origin().connection();
    }

    /** Whether another node has passed the call on to this one. */
    public boolean isForwarded() {
        return visitor.forwarded();
    }

    /** Names this caller in the headers of a call to the leader. The leader decides again, and audits the action. */
    public void handOn(Metadata headers) {
        handedOn = true;
        visitor.writeTo(headers);
    }

    boolean isHandedOn() {
        return handedOn;
    }

    // ---- questions of the rules

    boolean is(String name) {
        return user().filter(name::equals).isPresent();
    }

    boolean hasShown(Login.Kind kind) {
        return visitor.identity() instanceof Login login && login.kind() == kind;
    }

    boolean ownsToken(String id) {
        return security.state().token(id).filter(token -> is(token.user())).isPresent();
    }

    boolean isRestricted() {
        return security.state().mode() == SecurityMode.ON;
    }

    /** Answers as if security were on, and audits nothing. */
    boolean may(Right right) {
        return decide(right).allowed();
    }

    private Decision decide(Right right) {
        return security.state().decide(user().orElse(""), right.operation(), right.resource());
    }

    /** Whether a rule allows this or the user is an administrator, whatever other rules deny. */
    boolean isGranted(Right right) {
        return security.state().grants(user().orElse(""), right.operation(), right.resource());
    }

    // ---- answers

    /**
     * Returns the part of an answer that this caller gets in the present mode. The mode observe reports the first thing
     * that the filter would leave out, because the caller would get no error for it.
     */
    <Q, P> P show(Q request, P answer, MethodRule.Filter<Q, P> filter) {
        // Without a login the whole call has been reported. The node that forwarded a call filters its answer too.
        if (!isRestricted() && (isOff() || user().isEmpty() || isForwarded())) {
            return answer;
        }
        Viewer viewer = new Viewer(this);
        P visible = filter.apply(request, answer, viewer);
        if (isRestricted()) {
            return visible;
        }
        viewer.firstMissed()
                .flatMap(right -> objectionTo(List.of(right)))
                .ifPresent(found -> audit(
                        Outcome.WOULD_REFUSE,
                        found.user(),
                        found.resource(),
                        "left out of the answer; " + found.cause()));
        return answer;
    }

    // ---- checks

    /** Checks the login when the call starts. */
    void admit(Consumer<Optional<Refusal>> then) {
        check(this::loginObjection, 0, then);
    }

    /** Checks a request. The rights are worked out again if the registry had to catch up. */
    void require(Supplier<List<Right>> needed, long requestBytes, Consumer<Optional<Refusal>> then) {
        // In the mode observe, the start of the call has already reported a missing login.
        check(
                () -> loginObjection().filter(found -> isRestricted()).or(() -> objectionTo(needed.get())),
                requestBytes,
                then);
    }

    /** Notes the rights that a stream needs from now on. */
    void keep(List<Right> more) {
        rights = rights.isEmpty()
                ? more
                : Stream.concat(rights.stream(), more.stream()).distinct().toList();
    }

    void request(Permit permit, Right right, Consumer<Optional<Refusal>> then) {
        if (rights.contains(right)) {
            then.accept(Optional.empty());
        } else {
            permits.add(permit);
            require(() -> List.of(right), 2L * right.resource().name().length(), then);
        }
    }

    void release(Permit permit) {
        permits.remove(permit);
    }

    int permitCount() {
        return permits.size();
    }

    /** Whether the client still waits for the result of a batch that the node has accepted. */
    boolean awaitsResults() {
        return permits.stream().anyMatch(Permit::owesResults);
    }

    /** Revokes the permits that have lost their right. Returns a refusal if the whole stream must end. */
    Optional<Refusal> checkAgain() {
        boolean changed = checkedRevision != security.state().revision();
        checkedRevision = security.state().revision();
        Optional<Refusal> outage = outage();
        // The mode observe ends no stream, and must not report the same thing every second.
        if (outage.isPresent() || isOff() || !(isRestricted() || hasJustExpired() || changed)) {
            return outage;
        }
        Optional<Refusal> end = loginObjection().flatMap(this::enforce).map(this::withRetryIfUntried);
        if (end.isPresent() || !changed) {
            return end;
        }
        Map<Right, Optional<Refusal>> verdicts = new LinkedHashMap<>();
        for (Permit permit : List.copyOf(permits)) {
            permit.revokeIf(held -> verdicts.computeIfAbsent(
                    held, right -> objectionTo(List.of(right)).flatMap(this::enforce)));
        }
        return objectionTo(rights).flatMap(this::enforce);
    }

    private boolean hasJustExpired() {
        boolean before = expirySeen;
        expirySeen = visitor.identity() instanceof Login login && security.timeMillis() >= login.expiresMillis();
        return expirySeen && !before;
    }

    /** A stream may be older than its user. Its credentials failed then, and may be right now. */
    private Refusal withRetryIfUntried(Refusal refusal) {
        return user().isEmpty() && !visitor.identity().equals(Stranger.WITHOUT_CREDENTIALS)
                ? refusal.retryAfter(0)
                : refusal;
    }

    private void check(Supplier<Optional<Objection>> objection, long heldBytes, Consumer<Optional<Refusal>> then) {
        Optional<Refusal> outage = outage();
        if (outage.isPresent() || isOff()) {
            then.accept(outage);
        } else {
            secondLook.check(
                    objection,
                    found -> found.isEmpty() || user().isEmpty() || !isRestricted(),
                    heldBytes,
                    found -> then.accept(found.flatMap(this::enforce)));
        }
    }

    private boolean isOff() {
        return security.state().mode() == SecurityMode.OFF;
    }

    private Optional<Refusal> outage() {
        return rule.audience() == MethodRule.Audience.USERS ? security.whyStale() : security.whyUnknown();
    }

    private Optional<Objection> loginObjection() {
        return visitor.identity()
                .whyInvalid(security)
                .map(stranger -> new Objection(stranger.refusal(), stranger.user(), "", stranger.cause()));
    }

    private Optional<Objection> objectionTo(List<Right> needed) {
        String user = user().orElse("");
        return needed.stream()
                .filter(right -> !may(right))
                .findFirst()
                .map(right -> new Objection(
                        right.refusalFor(user),
                        user,
                        right.printable().label(),
                        right.operation().label() + ": " + decide(right).explanation()));
    }

    private Optional<Refusal> enforce(Objection objection) {
        if (isRestricted()) {
            audit(Outcome.REFUSED, objection.user(), objection.resource(), objection.cause());
            return Optional.of(objection.refusal());
        }
        // The node that forwarded the call has reported it.
        if (!isForwarded()) {
            audit(Outcome.WOULD_REFUSE, objection.user(), objection.resource(), objection.cause());
        }
        return Optional.empty();
    }

    void audit(Outcome outcome, String user, String resource, String detail) {
        String action = page.orElse(requireNonNull(rule.method().getBareMethodName()));
        security.audit(new AuditEvent(
                outcome, user, visitor.credential().get(), visitor.origin().address(), action, resource, detail));
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.links.standby;

import io.quorate.internal.v1.StoredLink;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.cluster.link.StandbyRule;
import io.quorate.node.cluster.security.AccessChange;
import io.quorate.node.cluster.security.AccessCodec;
import io.quorate.node.cluster.security.AuditEvent;
import io.quorate.node.cluster.security.runtime.SecurityDuties;
import io.quorate.node.cluster.service.NodeContext;
import io.quorate.node.links.source.Source;
import io.quorate.node.seam.EventLoop;
import io.quorate.raft.log.Payload;
import io.quorate.v1.LinkDescription;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Keeps this cluster's users and rules equal to those of a link's source, during one leadership of the registry. Each second it
 * makes a pass:
 *
 * <ol>
 *   <li>It reads all of them at once, or learns that they are unchanged.
 *   <li>It stores the steps of an {@link AccessPlan}.
 *   <li>It compares again. If no step is left, users and rules are copied until the start of the pass.
 * </ol>
 *
 * <p>The passes do not wait for the link's rounds, so an open transaction delays no revocation. The registry refuses a copy that is
 * older than the last one, or that comes after the promotion. For a link that is no standby, nothing runs. Event loop only.
 */
public final class Standby {
    private static final long PASS_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A pass that has taken this long shows in the status. */
    private static final long NOTED_WAIT_MILLIS = 5_000;

    /** An entry ends with the step that reaches this size. */
    private static final int ENTRY_BYTES = 16 << 10;

    /** An operator may change users here during a pass. */
    private static final int MAX_PLANS = 3;

    private static final String BEHIND = "users and rules are behind: ";

    private final NodeContext node;
    private final StoredLink link;
    private final Source source;

    /** These wait for a pass that has not begun yet. */
    private final List<Consumer<List<String>>> waiting = new ArrayList<>();

    /** The latest one. It saves reading a source that has not changed. */
    private Optional<Comparison> known = Optional.empty();

    /** Empty during a pass. */
    private Optional<EventLoop.Timer> next = Optional.empty();

    private List<String> troubles = List.of();
    private long startMillis;
    private long untilMillis;
    private boolean isStopped;

    public Standby(NodeContext node, StoredLink link, Source source) {
        this.node = node;
        this.link = link;
        this.source = source;
    }

    public void start() {
        if (link.getStandby()) {
            pass();
        }
    }

    /** No answer comes afterwards. */
    public void stop() {
        isStopped = true;
        next.ifPresent(EventLoop.Timer::cancel);
    }

    /** Copies what the source has now, and answers with all that still differs. */
    public void catchUp(Consumer<List<String>> answer) {
        if (!follows()) {
            answer.accept(List.of());
            return;
        }
        waiting.add(answer);
        next.ifPresent(timer -> {
            timer.cancel();
            pass();
        });
    }

    /** Holds the link's time back to that of the users and rules, and adds the reasons. */
    public LinkDescription amend(LinkDescription description) {
        if (!follows() || link.getPaused()) {
            return description;
        }
        LinkDescription.Builder amended = description.toBuilder()
                .setCopiedUntilMs(Math.min(description.getCopiedUntilMs(), untilMillis))
                .addAllTroubles(troubles);
        if (troubles.isEmpty() && next.isEmpty() && node.time().millis() - startMillis >= NOTED_WAIT_MILLIS) {
            amended.addTroubles(BEHIND + "their copy is slow; check the source and the network");
        }
        known.flatMap(Comparison::whyOpen).ifPresent(amended::addTroubles);
        // The other side has once copied the administrators of a reversed link, so it has revoked those that it lacks.
        known.filter(any -> isReversed())
                .map(Comparison::unmatchedAdministrators)
                .filter(names -> !names.isEmpty())
                .ifPresent(names ->
                        amended.addTroubles("these administrators stay as this cluster's own, but the source has"
                                + " revoked them, one of their rules or tokens, or lacks them: "
                                + StandbyCheck.some(names)
                                + "; revoke them here, or create them there"));
        return amended.build();
    }

    /** Says what a forced promotion would lose of users and rules. */
    public Optional<String> risk() {
        String when = untilMillis > 0 ? "until " + Instant.ofEpochMilli(untilMillis) : "until an unknown time";
        return Optional.of("users and rules are copied " + when + "; repeat later revocations here")
                .filter(any -> follows());
    }

    /** Another link may have got this name a moment ago. */
    private boolean follows() {
        return node.registry().links().find(link.getName()) instanceof Result.Ok<StoredLink> found
                && StandbyRule.follows(found.value())
                && found.value().getSourceClusterId().equals(link.getSourceClusterId());
    }

    private boolean isReversed() {
        return node.registry().links().find(link.getName()) instanceof Result.Ok<StoredLink> found
                && found.value().getReservedTopicsCount() > 0;
    }

    private void pass() {
        next = Optional.empty();
        startMillis = node.time().millis();
        List<Consumer<List<String>>> served = List.copyOf(waiting);
        waiting.clear();
        if (!follows()) {
            known = Optional.empty();
            untilMillis = 0;
            end(List.of(), served);
            return;
        }
        Consumer<Result<Comparison>> done = unlessStopped(result -> result.ifOkOrElse(
                stored -> {
                    List<String> leftOut = stored.plan().leftOut();
                    untilMillis = leftOut.isEmpty() ? startMillis : untilMillis;
                    end(leftOut, served);
                },
                refusal -> end(List.of(refusal.message()), served)));
        Payload digest = known.map(last -> last.source().digest()).orElse(Payload.EMPTY);
        source.readAccess(
                link.getSourceClusterId(),
                digest,
                unlessStopped(read -> read.orRefuse(done, access -> {
                    if (known.isPresent() && access.copy().equals(digest)) {
                        known.get().renew(node, following(1, done));
                    } else {
                        Comparison.make(node, access.copy(), following(1, done));
                    }
                })));
    }

    /** Returns the receiver of a comparison, which stores its steps and compares again. */
    private Consumer<Result<Comparison>> following(int plans, Consumer<Result<Comparison>> done) {
        return unlessStopped(compared -> compared.orRefuse(done, found -> {
            known = Optional.of(found);
            Optional<Refusal> refusal = StandbyRule.whyNot(node.registry().links(), link.getName())
                    .or(() ->
                            node.registry().access().whyNotCopied(found.source().history()));
            if (refusal.isPresent()) {
                done.accept(new Result.Refused<>(refusal.get()));
            } else if (found.isStored()) {
                done.accept(compared);
            } else if (plans == MAX_PLANS) {
                done.accept(new Result.Refused<>(Refusal.of(
                        Reason.CHANGE_REFUSED, "they keep changing in this cluster; change them only at the source")));
            } else {
                store(
                        found,
                        0,
                        stored -> stored.orRefuse(done, things -> found.renew(node, following(plans + 1, done))));
            }
        }));
    }

    /** Stores the steps from this one on, in one entry after the other. */
    private void store(Comparison found, int from, Consumer<Result<Integer>> answer) {
        if (!follows()) {
            answer.accept(new Result.Refused<>(Refusal.of(Reason.CHANGE_REFUSED, "the link has ended meanwhile")));
            return;
        }
        List<AccessPlan.Step> all = found.plan().steps();
        int end = from;
        for (int bytes = 0; end < all.size() && bytes < ENTRY_BYTES; end++) {
            bytes += AccessCodec.encode(all.get(end).change()).getSerializedSize();
        }
        List<AccessPlan.Step> steps = all.subList(from, end);
        AccessChange entry = new AccessChange.Copied(
                link.getName(),
                found.source().history(),
                steps.stream().map(AccessPlan.Step::change).toList());
        SecurityDuties security = node.services().find(SecurityDuties.class).orElseThrow();
        security.change(entry, result -> {
            if (!steps.isEmpty() && (result instanceof Result.Ok || result.isRefusedAs(Reason.LEADERSHIP_LOST))) {
                security.audit(eventOf(steps, result instanceof Result.Ok));
            }
            if (result instanceof Result.Ok && !isStopped && from + steps.size() < all.size()) {
                store(found, from + steps.size(), answer);
            } else {
                answer.accept(result);
            }
        });
    }

    private AuditEvent eventOf(List<AccessPlan.Step> steps, boolean isDone) {
        return new AuditEvent(
                isDone ? AuditEvent.Outcome.DONE : AuditEvent.Outcome.UNKNOWN,
                "",
                "",
                "FollowAccess",
                "link \"" + link.getName() + "\"",
                String.join(
                        "; ",
                        steps.stream().map(AccessPlan.Step::text).distinct().toList()));
    }

    private void end(List<String> causes, List<Consumer<List<String>>> served) {
        List<String> found = causes.stream().map(cause -> BEHIND + cause).toList();
        troubles = found;
        next = Optional.of(node.loop().schedule(waiting.isEmpty() ? PASS_NANOS : 0, this::pass));
        served.forEach(answer -> answer.accept(found));
    }

    private <T> Consumer<T> unlessStopped(Consumer<T> then) {
        return value -> {
            if (!isStopped) {
                then.accept(value);
            }
        };
    }
}

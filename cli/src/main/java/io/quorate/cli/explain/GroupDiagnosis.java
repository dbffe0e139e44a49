/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.explain;

import io.quorate.cli.base.Durations;
import io.quorate.cli.explain.Finding.Cause;
import io.quorate.cli.explain.Finding.Severity;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.TypedCommand;
import io.quorate.client.consumer.GroupDescription;
import io.quorate.client.consumer.GroupDescription.Member;
import io.quorate.client.consumer.GroupPosition;
import io.quorate.client.consumer.GroupSummary;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Explains why a consumer group makes no progress, from its coordinator's description. */
final class GroupDiagnosis {
    /** A member counts as stuck if a record has waited this long, and nothing was committed meanwhile. */
    static final Duration STUCK_AFTER = Duration.ofSeconds(30);

    private static final int MAX_EVIDENCE = 8;

    private final GroupDescription group;
    private final String name;
    private final Predicate<GroupPosition> hasOldRecords;
    private final Findings findings = new Findings();

    private GroupDiagnosis(GroupDescription group, Predicate<GroupPosition> hasOldRecords) {
        this.group = group;
        this.name = group.summary().name();
        this.hasOldRecords = hasOldRecords;
    }

    /** @param hasOldRecords whether an unread record is older than {@link #STUCK_AFTER}; asked only if there is lag */
    static Explanation of(GroupDescription group, Predicate<GroupPosition> hasOldRecords, List<String> history) {
        return new GroupDiagnosis(group, hasOldRecords).explain(history);
    }

    private Explanation explain(List<String> history) {
        if (group.members().isEmpty()) {
            addNoMembers();
        } else {
            if (group.summary().kind() == GroupSummary.Kind.MANAGED) {
                addUnowned();
            } else {
                addClassicRound();
            }
            addUnread();
        }
        group.members().forEach(this::addMember);
        addOffsets();
        int members = group.members().size();
        String sentence = "group " + name + " has " + members + (members == 1 ? " member" : " members")
                + " in generation " + group.summary().generation()
                + (group.lag().isPresent() ? ", and a lag of " + group.lag().getAsLong() : "");
        return new Explanation(name, sentence, findings.worstFirst(), history);
    }

    private void addNoMembers() {
        List<GroupPosition> waiting = where(GroupDiagnosis::lags);
        // A group may also be used by a job that runs now and then, or that commits without joining.
        add(
                waiting,
                Cause.NO_MEMBERS,
                waiting.stream().anyMatch(this::isStuck) ? Severity.OUTAGE : Severity.INFO,
                "records wait, and the group has no member to read them",
                "start a member, or remove the group with quorate group delete " + TypedCommand.name(name));
    }

    private void addUnowned() {
        group.trouble()
                .ifPresent(trouble ->
                        findings.add(Cause.PARTITION_WITHOUT_OWNER, Severity.OUTAGE, trouble, List.of(), ""));
        add(
                where(at -> at.owner().isEmpty() && isSubscribed(at)),
                Cause.PARTITION_WITHOUT_OWNER,
                Severity.WARNING,
                "some partitions have no owner",
                group.trouble().isPresent() ? "" : "ask again in a second: the coordinator is assigning them");
    }

    /** The members of a classic group assign the partitions themselves, so only a stable group should have all owned. */
    private void addClassicRound() {
        group.trouble()
                .ifPresent(trouble -> findings.add(
                        Cause.REBALANCE_WAITS,
                        Severity.WARNING,
                        trouble,
                        List.of(),
                        "if this lasts, look at that process: it may take too long for the records of one poll"));
        if (group.summary().state() == GroupSummary.State.STABLE) {
            add(
                    where(at -> at.owner().isEmpty() && isSubscribed(at)),
                    Cause.PARTITION_WITHOUT_OWNER,
                    Severity.WARNING,
                    "the member that assigns has given some partitions to nobody",
                    "if they are new, it finds them within its metadata.max.age.ms; restart a member to assign them now");
        }
    }

    private void addUnread() {
        add(
                where(at -> lags(at) && !isSubscribed(at)),
                Cause.NO_MEMBERS,
                Severity.WARNING,
                "records wait in a topic that no member reads",
                "start a member for that topic if the group still needs it; otherwise quorate group delete-offsets "
                        + TypedCommand.name(name) + " TOPIC");
    }

    private boolean isSubscribed(GroupPosition at) {
        return group.members().stream()
                .anyMatch(member -> member.topics().contains(at.partition().topic()));
    }

    private void addMember(Member member) {
        // Quoted, because the member chooses this text.
        String subject =
                "member " + member.id() + (member.client().isEmpty() ? "" : " (" + Json.write(member.client()) + ")");
        List<GroupPosition> owned = group.ownedBy(member);
        if (!member.connected()
                || member.silence().compareTo(member.sessionTimeout().dividedBy(2)) > 0) {
            findings.add(
                    Cause.MEMBER_SILENT,
                    owned.stream().anyMatch(GroupDiagnosis::lags) ? Severity.OUTAGE : Severity.WARNING,
                    subject + (member.connected() ? "" : " is not connected and") + " has been silent for "
                            + age(member.silence()),
                    facts(owned),
                    "look at that process; its partitions go to other members in "
                            + age(member.sessionTimeout().minus(member.silence())));
            return;
        }
        if (owned.isEmpty()
                && group.summary().state() == GroupSummary.State.STABLE
                && (group.summary().kind() == GroupSummary.Kind.MANAGED
                        || !member.topics().isEmpty())) {
            findings.add(
                    Cause.MEMBER_IDLE,
                    Severity.INFO,
                    subject + " has no partition, because its topics have too few",
                    List.of(),
                    "");
        }
        add(
                owned.stream().filter(at -> at.owner().orElseThrow().revoking()).toList(),
                Cause.PARTITION_NOT_RELEASED,
                Severity.WARNING,
                subject + " was told to give up partitions and still holds them",
                "if this lasts, its handler is blocked; the member is removed when its processing timeout ends");
        add(
                owned.stream().filter(this::isStuck).toList(),
                Cause.MEMBER_NOT_COMMITTING,
                Severity.OUTAGE,
                subject + " is alive, but has not committed records that have waited for more than " + age(STUCK_AFTER),
                "look at that process: it may be blocked, have paused the partition, or fail at the first unread record");
    }

    private void addOffsets() {
        add(
                where(at -> at.lag().isEmpty()),
                Cause.PARTITION_UNAVAILABLE,
                Severity.OUTAGE,
                "the leaders of some partitions do not answer",
                "");
        add(
                where(at -> at.commit()
                        .filter(last -> last.offset() < at.lowWatermark().orElse(0))
                        .isPresent()),
                Cause.OFFSET_TRIMMED,
                Severity.WARNING,
                "records were deleted before the group read them; a member stops there unless it accepts gaps",
                "quorate group reset --to start " + TypedCommand.name(name)
                        + " TOPIC/PARTITION goes on with the first kept record");
        add(
                where(at -> at.commit()
                        .filter(last -> last.offset() > at.highWatermark().orElse(Long.MAX_VALUE))
                        .isPresent()),
                Cause.OFFSET_BEYOND_END,
                Severity.OUTAGE,
                "an offset beyond the end of the log was committed",
                "quorate group reset " + TypedCommand.name(name) + " TOPIC/PARTITION@OFFSET corrects it");
    }

    private boolean isStuck(GroupPosition at) {
        boolean committedLately = at.commit()
                .filter(last -> last.time().plus(STUCK_AFTER).isAfter(group.time()))
                .isPresent();
        return lags(at) && !committedLately && hasOldRecords.test(at);
    }

    private static boolean lags(GroupPosition at) {
        return at.lag().orElse(0) > 0;
    }

    private List<GroupPosition> where(Predicate<GroupPosition> condition) {
        return group.positions().stream().filter(condition).toList();
    }

    /** Adds a finding if it affects any partition. */
    private void add(List<GroupPosition> affected, Cause cause, Severity severity, String sentence, String next) {
        if (!affected.isEmpty()) {
            findings.add(cause, severity, sentence, facts(affected), next);
        }
    }

    private List<String> facts(List<GroupPosition> affected) {
        List<String> facts = new ArrayList<>();
        affected.stream().limit(MAX_EVIDENCE).map(this::describe).forEach(facts::add);
        if (affected.size() > MAX_EVIDENCE) {
            facts.add("and " + (affected.size() - MAX_EVIDENCE) + " more");
        }
        return facts;
    }

    private String describe(GroupPosition at) {
        String commit = at.commit()
                .map(last -> "offset " + last.offset() + " was committed "
                        + age(Duration.between(last.time(), group.time())) + " ago")
                .orElse("nothing is committed");
        String log = at.lag().isEmpty()
                ? ""
                : "; the log begins at " + at.lowWatermark().orElseThrow() + " and ends at "
                        + at.highWatermark().orElseThrow();
        return at.partition() + ": " + commit + log
                + at.nextOwner()
                        .map(next -> "; member " + next + " waits for it")
                        .orElse("");
    }

    private static String age(Duration duration) {
        return Durations.age(Math.max(0, duration.toMillis()));
    }
}

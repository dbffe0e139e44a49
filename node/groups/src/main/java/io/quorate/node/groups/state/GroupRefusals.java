/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.groups.state;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.groups.api.CopiedOffsets.Stamp;
import io.quorate.node.groups.api.GroupApi;
import io.quorate.node.groups.api.GroupDescription.Kind;
import io.quorate.node.groups.api.OffsetApi;

/** The refusals of requests about consumer groups. Each names its group in the metadata. */
public final class GroupRefusals {
    private static final long STAGED_RETRY_MILLIS = 20;
    private static final long HELD_RETRY_MILLIS = 250;

    private GroupRefusals() {}

    private static Refusal of(Reason reason, String group, String rest) {
        return Refusal.of(reason, "group \"" + group + "\" " + rest).with("group", group);
    }

    public static Refusal unknownGroup(String group) {
        return of(Reason.UNKNOWN_GROUP, group, "does not exist: it was never used, was deleted, or has expired");
    }

    public static Refusal unknownMember(String group, String member) {
        return of(
                Reason.UNKNOWN_MEMBER,
                group,
                "has no member " + member + ": it has left or was too slow; stop reading, and join with a new id");
    }

    /** Returns the refusal for a member that is not active: MEMBER_FENCED if another one has its instance id. */
    public static Refusal gone(Group group, Member.Profile member) {
        Member known = group.members().get(member.id());
        boolean replaced = known != null
                ? known.status() == Member.Status.REPLACED
                : group.instance(member.instanceId()).isPresent();
        return replaced
                ? of(
                        Reason.MEMBER_FENCED,
                        group.name(),
                        "has a newer member with the instance id \"" + member.instanceId()
                                + "\"; stop this process, or give it an instance id of its own")
                : unknownMember(group.name(), member.id());
    }

    public static Refusal stuck(String group, Member.Profile member) {
        return of(
                Reason.UNKNOWN_MEMBER,
                group,
                "removes member " + member.id() + ": it did not give up a partition within its release timeout of "
                        + member.releaseMillis() + " ms; stop reading, and join with a new id");
    }

    public static Refusal otherProfile(String group, String member) {
        return of(
                        Reason.INVALID_ARGUMENT,
                        group,
                        "has a member " + member + " with other topics or settings; join with a new id")
                .with("field", "member_id");
    }

    static Refusal notOwner(Group group, String member, Command.NewOffset offset) {
        return of(
                        Reason.NOT_OWNER,
                        group.name(),
                        "stored no offset: member " + member + " does not hold the partition from generation "
                                + offset.generation()
                                + "; commit only assigned partitions, each with the generation of its assignment")
                .with("group_id", offset.partition());
    }

    static Refusal notEmpty(Group group) {
        int members = group.members().size();
        return of(
                Reason.GROUP_NOT_EMPTY,
                group.name(),
                "has " + (members == 1 ? "1 member; stop it first" : members + " members; stop them first"));
    }

    public static Refusal staged(Group group) {
        return of(
                        Reason.TRANSACTION_PENDING,
                        group.name(),
                        "has offsets in a transaction that has not ended; send again, or abort it;"
                                + " 'quorate transaction list' shows it")
                .retryAfter(STAGED_RETRY_MILLIS);
    }

    public static Refusal held(Group group) {
        return of(
                        Reason.TOPIC_LINKED,
                        group.name(),
                        "has offsets that a link still copies; send again. 'quorate link promote' ends the copy for good")
                .retryAfter(HELD_RETRY_MILLIS);
    }

    static Refusal usedHere(Group group) {
        return of(
                Reason.GROUP_CONFLICT,
                group.name(),
                "was used by clients of this cluster, so a link does not overwrite its offsets;"
                        + " stop and delete the group here, or at the source");
    }

    static Refusal laterCopy(Group group, Stamp later) {
        return of(
                Reason.FENCED,
                group.name(),
                "has a later copy of its offsets, from round " + later.round() + " of term " + later.term());
    }

    static Refusal stillRead(Group group, String topic) {
        long readers = group.members().values().stream()
                .filter(member -> member.profile().topics().contains(topic))
                .count();
        return of(
                        Reason.GROUP_NOT_EMPTY,
                        group.name(),
                        readers == 1
                                ? "has 1 member that reads topic \"" + topic + "\"; stop it first"
                                : "has " + readers + " members that read topic \"" + topic + "\"; stop them first")
                .with("topic", topic);
    }

    static Refusal otherGeneration(Group group, long presumed) {
        return of(
                        Reason.FENCED,
                        group.name(),
                        "is in generation " + group.generation() + ", not " + presumed + "; get its offsets again")
                .with("generation", group.generation());
    }

    static Refusal staleEpoch(Group group, OffsetApi.Sender sender) {
        return of(
                group.kind() == Kind.CLASSIC ? Reason.FENCED : Reason.NOT_OWNER,
                group.name(),
                "is in generation " + group.generation() + ", and the epoch " + sender.epoch() + " of member "
                        + sender.memberId() + " does not entitle it; get the member's present partitions");
    }

    public static Refusal otherGenerationOfMember(Group group, long presumed) {
        return of(
                Reason.FENCED,
                group.name(),
                "is in generation " + group.generation() + ", not " + presumed + "; stop reading, and join again");
    }

    public static Refusal conflict(Group group, String difference) {
        return of(
                Reason.GROUP_CONFLICT,
                group.name(),
                "has members " + difference + "; use another group, or stop them first");
    }

    public static Refusal rebalancing(Group group) {
        return of(Reason.REBALANCING, group.name(), "has gone on to another generation; join again");
    }

    /** The protocols differ in when a member loses its partitions, so one group has members of only one of them. */
    public static Refusal otherProtocol(Group group) {
        String managed = group.hasSubscribers() ? "Kafka's protocol \"consumer\" (KIP-848)" : "Quorate's own protocol";
        return conflict(
                group,
                "that use " + (group.kind() == Kind.CLASSIC ? "Kafka's protocol \"classic\"" : managed)
                        + ", which cannot be mixed with another one");
    }

    public static Refusal notManaged(String group) {
        return of(Reason.UNKNOWN_GROUP, group, "is a classic group, not one of Kafka's protocol \"consumer\"");
    }

    static Refusal unreleased(Group group, Member holder) {
        return of(
                Reason.MEMBER_FENCED,
                group.name(),
                "has a member with the instance id \"" + holder.profile().instanceId()
                        + "\"; stop that process, or wait up to "
                        + holder.profile().sessionMillis()
                        + " ms if it has crashed");
    }

    /** The refusal of a leader's own decision that another command has overtaken. */
    static Refusal overtaken(Group group) {
        return of(Reason.CHANGE_REFUSED, group.name(), "has changed since the decision was made");
    }

    static Refusal groupFull(String group) {
        return of(
                        Reason.LIMIT_REACHED,
                        group,
                        "has " + Usage.MAX_MEMBERS_OF_GROUP + " members, which is the limit; run fewer members")
                .with("limit", Usage.MAX_MEMBERS_OF_GROUP);
    }

    public static Refusal limit(String group, String things, long wanted, int limit) {
        return of(
                        Reason.LIMIT_REACHED,
                        group,
                        "does not fit: its partition of " + GroupApi.TOPIC + " would hold " + wanted + " " + things
                                + ", the limit is " + limit + "; stop and delete groups that are not needed")
                .with("limit", limit);
    }
}

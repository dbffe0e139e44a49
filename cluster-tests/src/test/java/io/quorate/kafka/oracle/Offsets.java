/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.oracle;

import static io.quorate.kafka.oracle.Difference.ABSENT;
import static org.apache.kafka.common.message.ApiMessageType.OFFSET_COMMIT;
import static org.apache.kafka.common.protocol.Errors.GROUP_ID_NOT_FOUND;
import static org.apache.kafka.common.protocol.Errors.ILLEGAL_GENERATION;
import static org.apache.kafka.common.protocol.Errors.INVALID_GROUP_ID;
import static org.apache.kafka.common.protocol.Errors.INVALID_REQUEST;
import static org.apache.kafka.common.protocol.Errors.NONE;
import static org.apache.kafka.common.protocol.Errors.UNKNOWN_MEMBER_ID;

import io.quorate.kafka.oracle.Groups.Member;
import io.quorate.kafka.oracle.Log.Place;
import java.util.List;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;

/** Commits, reads and deletes the offsets of a group without members. */
final class Offsets implements Story {
    @Override
    public void play(Trial trial) {
        Twin client = trial.connect();
        Groups groups = new Groups(trial, client);
        Runnable commit = () -> {
            Member sender = trial.oneIn(6)
                    ? new Member(trial.oneOf("", "nobody"), trial.oneOf(null, "static"), trial.oneOf(-1, -2, 0, 1))
                    : Member.NONE;
            groups.commit(groups.name(), side -> sender, trial.version(OFFSET_COMMIT));
        };
        groups.find();
        groups.anchor();
        trial.shuffle(
                commit,
                commit,
                groups::find,
                groups::fetchOffsets,
                groups::fetchOffsets,
                groups::deleteOffsets,
                groups::describe,
                groups::describeAsConsumers,
                groups::list);
        if (trial.oneIn(4)) {
            groups.commit(
                    groups.group(),
                    side -> Member.NONE,
                    trial.version(OFFSET_COMMIT),
                    Place.some(trial),
                    "x".repeat(4_097),
                    1);
        }
        groups.delete();
        groups.fetchOffsets();
    }

    @Override
    public List<Accepted> accepted() {
        return List.of(
                Accepted.answer(
                        "the fields beside an error or a missing group: mechanisms, start of the log, users and authorized operations",
                        d -> d.at("DescribeGroups groups.authorizedOperations") && d.is(3400, Integer.MIN_VALUE)),
                // All unknown topics have one id.
                Accepted.answer(
                        "an unknown topic id twice in OffsetCommit or OffsetFetch",
                        d -> d.at(
                                        "OffsetCommit topics",
                                        "OffsetCommit topics.partitions",
                                        "OffsetFetch groups.topics",
                                        "OffsetFetch groups.topics.partitions")
                                && d.version() >= 10
                                && d.keys().toString().contains(Side.UNKNOWN_ID.toString())),
                Accepted.answer(
                        "a negative offset in a commit",
                        d -> d.api().equals("OffsetFetch")
                                && d.earlier().toString().contains("committedOffset=-")
                                && ((d.field().matches(".*(committedOffset|committedLeaderEpoch|metadata)")
                                                && List.of("-1", "").contains(d.quorate()))
                                        || (d.quorate().equals(ABSENT)
                                                && !d.kafka().matches(".*committedOffset=\\d.*")))),
                Accepted.effect(
                        "a group without members and offsets",
                        d -> !Groups.isAnchored(d)
                                && (d.is(NONE, GROUP_ID_NOT_FOUND)
                                        || d.is("Empty", "Dead")
                                        || (d.at("ListGroups groups")
                                                && d.quorate().equals(ABSENT)))),
                Accepted.answer(
                        "OffsetDelete for a missing group and missing topics",
                        d -> d.isErrorOf("OffsetDelete")
                                && d.is(GROUP_ID_NOT_FOUND, NONE)
                                && !(Groups.isAnchored(d)
                                        && d.request().toString().contains("'orders'"))),
                Accepted.effect(
                        "names of groups and transactions",
                        d -> d.isErrorOf("AddOffsetsToTxn") && d.is(NONE, INVALID_GROUP_ID)),
                Accepted.answer(
                        "names of groups and transactions",
                        d -> d.isError() && d.quorate().equals("INVALID_GROUP_ID") && hasOddName(d)),
                // Version 1 has the group's error at each partition, and Kafka may have stored offsets.
                Accepted.answer(
                        "names of groups and transactions",
                        d -> d.api().equals("OffsetFetch") && d.version() == 1 && hasOddName(d)),
                Accepted.answer(
                        "names of groups and transactions",
                        d -> d.isErrorOf("FindCoordinator")
                                && d.is(NONE, INVALID_REQUEST)
                                && d.message().contains("has 0 bytes")),
                Accepted.answer(
                        "the protocol of a group without members",
                        d -> (d.field().equals("groups.protocolType") && d.is("", "consumer"))
                                || (d.at("ListGroups groups.groupType") && d.is("classic", "consumer"))
                                || (d.request() instanceof ListGroupsRequestData list
                                        && !list.typesFilter().isEmpty()
                                        && (d.kafka() + d.quorate()).contains("groupState=Empty"))
                                || (d.isErrorOf("ConsumerGroupDescribe")
                                        && d.is(GROUP_ID_NOT_FOUND, NONE)
                                        && !hasClassicMembers(d))),
                Accepted.answer(
                        "a committed leader epoch that the partition has not reached",
                        d -> d.field().endsWith("committedLeaderEpoch") && d.is(1_000, -1)),
                Accepted.answer(
                        "a commit that is refused as a whole",
                        d -> d.isErrorOf("OffsetCommit", "TxnOffsetCommit")
                                && (d.is(ILLEGAL_GENERATION, UNKNOWN_MEMBER_ID)
                                        || d.is(GROUP_ID_NOT_FOUND, UNKNOWN_MEMBER_ID)
                                        || (d.kafka().startsWith("UNKNOWN_TOPIC_")
                                                && !d.quorate().equals("NONE")))),
                Accepted.answer(
                        "OffsetDelete without topics",
                        d -> d.request() instanceof OffsetDeleteRequestData asked
                                && asked.topics().isEmpty()));
    }

    private static boolean hasOddName(Difference difference) {
        return difference.keys().contains("")
                || difference.request().toString().matches("(?s).*((groupId|key)=''|g{300}).*");
    }

    private static boolean hasClassicMembers(Difference difference) {
        return difference.earlier().stream()
                        .anyMatch(request -> request instanceof JoinGroupRequestData join
                                && join.memberId().isEmpty())
                && difference.earlier().stream().noneMatch(LeaveGroupRequestData.class::isInstance);
    }
}

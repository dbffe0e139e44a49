/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.groups.rpc;

import io.quorate.node.cluster.metadata.MetadataLimits;
import io.quorate.node.groups.api.GroupMembers;
import io.quorate.node.groups.api.GroupOffsets;
import io.quorate.node.groups.api.GroupOffsets.Target;
import io.quorate.node.groups.api.GroupOffsets.To;
import io.quorate.node.protocol.rpc.Requests;
import io.quorate.node.protocol.rpc.Requests.InvalidRequestException;
import io.quorate.v1.CommitRequest;
import io.quorate.v1.MemberHeartbeat;
import io.quorate.v1.MemberHello;
import io.quorate.v1.OffsetCommit;
import io.quorate.v1.ResetRequest;
import io.quorate.v1.ResetTarget;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;

/** Converts the requests of {@code quorate.v1.GroupService} to the arguments of the node's API. */
public final class GroupArguments {
    private GroupArguments() {}

    static GroupMembers.Hello hello(MemberHello hello) throws InvalidRequestException {
        return new GroupMembers.Hello(
                hello.getGroup(),
                hello.getMemberId(),
                hello.getTopicsList(),
                hello.getResume(),
                hello.getInstanceId(),
                Requests.count("session_timeout_ms", hello.getSessionTimeoutMs()),
                Requests.count("release_timeout_ms", hello.getReleaseTimeoutMs()),
                hello.getClient(),
                hello.getFormerMemberIdsList(),
                hello.getHandingOver());
    }

    static GroupMembers.Heartbeat heartbeat(MemberHeartbeat heartbeat) throws InvalidRequestException {
        return new GroupMembers.Heartbeat(
                Requests.number("sequence", heartbeat.getSequence()),
                Requests.number("generation", heartbeat.getGeneration()),
                partitions("held", heartbeat.getHeldList()));
    }

    static GroupOffsets.Commit commit(CommitRequest request) throws InvalidRequestException {
        List<GroupOffsets.Offset> offsets = new ArrayList<>();
        for (OffsetCommit offset : partitions("offsets", request.getOffsetsList())) {
            offsets.add(new GroupOffsets.Offset(
                    Requests.partition(offset.getTopic(), offset.getPartition(), offset.getGroupId()),
                    Requests.number("offsets.offset", offset.getOffset()),
                    Requests.number("offsets.generation", offset.getGeneration()),
                    offset.getText(),
                    Requests.number("offsets.last_generation", offset.getLastGeneration())));
        }
        return new GroupOffsets.Commit(
                request.getGroup(), request.getMemberId(), Requests.number("sequence", request.getSequence()), offsets);
    }

    static GroupOffsets.Reset reset(ResetRequest request) throws InvalidRequestException {
        return new GroupOffsets.Reset(
                request.getGroup(),
                targets(request.getTargetsList()),
                request.getDryRun(),
                Requests.number("generation", request.getGeneration()));
    }

    public static List<Target> targets(List<ResetTarget> given) throws InvalidRequestException {
        List<Target> targets = new ArrayList<>();
        for (ResetTarget target : partitions("targets", given)) {
            targets.add(target(target));
        }
        return targets;
    }

    private static Target target(ResetTarget target) throws InvalidRequestException {
        String topic = target.getTopic();
        OptionalInt partition = target.hasPartition()
                ? OptionalInt.of(Requests.count("targets.partition", target.getPartition()))
                : OptionalInt.empty();
        if (target.getStart() || target.getEnd()) {
            return new Target(topic, partition, target.getStart() ? To.START : To.END, 0);
        } else if (target.hasTimeMs()) {
            return new Target(topic, partition, To.TIME, Requests.number("targets.time_ms", target.getTimeMs()));
        } else if (target.hasOffset()) {
            return new Target(topic, partition, To.OFFSET, Requests.number("targets.offset", target.getOffset()));
        }
        throw new InvalidRequestException("targets.to", "set start or end to true, or give time_ms or offset");
    }

    /** Limits a list with one element for each partition before it is copied. */
    private static <T> List<T> partitions(String field, List<T> elements) throws InvalidRequestException {
        if (elements.size() > MetadataLimits.MAX_PARTITIONS_PER_REQUEST) {
            throw new InvalidRequestException(
                    field,
                    "name at most " + MetadataLimits.MAX_PARTITIONS_PER_REQUEST + " partitions, not "
                            + elements.size());
        }
        return elements;
    }
}

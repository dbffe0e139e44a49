/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A consumer group as its coordinator sees it.
 *
 * @param members    sorted by id
 * @param positions  in all partitions of the group's topics, sorted by partition
 * @param expireTime the time from which the group may expire; empty while it has members, or if no expiry applies
 * @param time       the cluster's time of this description
 * @param trouble    why some partitions cannot get an owner, and the cure
 */
public record GroupDescription(
        GroupSummary summary,
        List<Member> members,
        List<GroupPosition> positions,
        Optional<Instant> expireTime,
        Instant time,
        Optional<String> trouble) {
    /**
     * One member of the group.
     *
     * @param instanceId empty unless the member is static
     * @param client     the member's own description of its process
     * @param silence    the time since its session was last renewed
     * @param connected  whether it has a stream to the coordinator
     */
    public record Member(
            String id,
            Optional<String> instanceId,
            String client,
            List<String> topics,
            Duration sessionTimeout,
            Duration silence,
            boolean connected) {
        public Member {
            topics = List.copyOf(topics);
        }
    }

    public GroupDescription {
        members = List.copyOf(members);
        positions = List.copyOf(positions);
    }

    /** The positions in the partitions that a member owns. */
    public List<GroupPosition> ownedBy(Member member) {
        return positions.stream()
                .filter(position -> position.owner()
                        .filter(owner -> owner.memberId().equals(member.id()))
                        .isPresent())
                .toList();
    }

    /** The sum of all lags; empty if one of them is unknown. */
    public OptionalLong lag() {
        return positions.stream().allMatch(position -> position.lag().isPresent())
                ? OptionalLong.of(positions.stream()
                        .mapToLong(position -> position.lag().orElseThrow())
                        .sum())
                : OptionalLong.empty();
    }
}

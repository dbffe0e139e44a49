/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.queues.share;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.door.quota.Tenant;
import io.quorate.node.queues.share.ShareApi.Heartbeat;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * The members of one share group, and the partitions that each fetches from. They are only in the coordinator's memory: locks
 * decide who has a record, so an assignment is mere advice. The next coordinator learns of the members from their heartbeats.
 *
 * <p>The partitions of each topic are spread evenly, and each member gets at least one. With all of them, Java's client would
 * fetch from every leader at once, and hold locks on records that wait in its buffer. Event loop only.
 */
final class ShareMembers {
    static final int MAX_MEMBERS = 1_000;

    /** The longest time between two heartbeats. A member learns of new partitions only with the next one. */
    static final int MAX_PAUSE_MILLIS = 2_000;

    /** After this silence the others get a member's partitions. So a killed process holds up no work for a whole session. */
    private static final long QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(3 * MAX_PAUSE_MILLIS);

    private static final int MEMBER_BYTES = 1_536;
    private static final int TOPIC_BYTES = 192;

    private record Profile(String client, String rack, List<String> topics, Tenant tenant, long heardNanos) {
        long sizeBytes() {
            return MEMBER_BYTES
                    + topics.stream()
                            .mapToLong(topic -> TOPIC_BYTES + topic.length())
                            .sum();
        }
    }

    private final Allowance memory;
    private final SortedMap<String, Profile> members = new TreeMap<>();

    /** By topic, the sorted ids of the members that share it. */
    private final Map<String, List<String>> readers = new TreeMap<>();

    private int epoch = 1;

    ShareMembers(Allowance memory) {
        this.memory = memory;
    }

    /** Adds or renews a member, and returns its topics. A client names its topics again whenever its coordinator has changed. */
    Result<List<String>> onHeartbeat(Heartbeat beat, Tenant tenant, long nowNanos) {
        String id = beat.memberId();
        Optional<Profile> before = Optional.ofNullable(members.get(id));
        Optional<List<String>> topics =
                beat.topics().map(named -> List.copyOf(new TreeSet<>(named))).or(() -> before.map(Profile::topics));
        if (topics.isEmpty()) {
            return new Result.Refused<>(
                    Refusal.of(Reason.UNKNOWN_MEMBER, "the share group has no such member; join again"));
        }
        if (before.isEmpty() && members.size() >= MAX_MEMBERS) {
            return new Result.Refused<>(Refusal.of(
                    Reason.LIMIT_REACHED,
                    "the share group has " + MAX_MEMBERS + " members, which is the limit; stop some"));
        }
        Optional<Profile> unchanged = before.filter(known -> known.topics().equals(topics.get()));
        String rack = beat.rack().or(() -> before.map(Profile::rack)).orElse("");
        Profile now = new Profile(
                beat.client(),
                rack,
                topics.get(),
                unchanged.map(Profile::tenant).orElse(tenant),
                nowNanos);
        if (unchanged.isEmpty()) {
            Optional<Refusal> full = memory.take(tenant, now.sizeBytes());
            if (full.isPresent()) {
                return new Result.Refused<>(full.get());
            }
            remove(id);
            advanceEpoch();
        }
        members.put(id, now);
        for (String topic : now.topics()) {
            List<String> ids = readers.computeIfAbsent(topic, first -> new ArrayList<>(1));
            int rank = Collections.binarySearch(ids, id);
            if (rank < 0) {
                ids.add(-rank - 1, id);
            }
        }
        return new Result.Ok<>(now.topics());
    }

    void remove(String id) {
        Profile member = members.remove(id);
        if (member != null) {
            unassign(id, member);
            memory.giveBack(member.tenant(), member.sizeBytes());
            advanceEpoch();
        }
    }

    private void advanceEpoch() {
        epoch = epoch % Integer.MAX_VALUE + 1;
    }

    private void unassign(String id, Profile member) {
        for (String topic : member.topics()) {
            readers.computeIfPresent(topic, (same, ids) -> {
                int rank = Collections.binarySearch(ids, id);
                if (rank >= 0) {
                    ids.remove(rank);
                }
                return ids.isEmpty() ? null : ids;
            });
        }
    }

    void expire(long nowNanos, long sessionMillis) {
        new TreeMap<>(members).forEach((id, member) -> {
            long silentNanos = nowNanos - member.heardNanos();
            if (silentNanos >= TimeUnit.MILLISECONDS.toNanos(sessionMillis)) {
                remove(id);
            } else if (silentNanos >= QUIET_NANOS) {
                unassign(id, member);
            }
        });
    }

    int size() {
        return members.size();
    }

    int epoch() {
        return epoch;
    }

    List<TopicPartition> partitionsOf(String id, Function<String, List<TopicPartition>> ofTopic) {
        List<TopicPartition> own = new ArrayList<>();
        Profile member = members.get(id);
        for (String topic : member == null ? List.<String>of() : member.topics()) {
            List<TopicPartition> all = ofTopic.apply(topic);
            List<String> ids = readers.getOrDefault(topic, List.of());
            int rank = Collections.binarySearch(ids, id);
            if (rank >= 0 && !all.isEmpty()) {
                for (int at = rank % all.size(); at < all.size(); at += ids.size()) {
                    own.add(all.get(at));
                }
            }
        }
        return own;
    }

    ShareApi.Roster roster(Function<String, List<TopicPartition>> ofTopic) {
        List<ShareApi.Member> all = new ArrayList<>();
        members.forEach((id, member) -> all.add(
                new ShareApi.Member(id, member.client(), member.rack(), member.topics(), partitionsOf(id, ofTopic))));
        return new ShareApi.Roster(epoch, all);
    }
}

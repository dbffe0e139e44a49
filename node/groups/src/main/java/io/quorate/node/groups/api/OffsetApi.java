/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.groups.api;

import io.quorate.node.api.ProducerEpoch;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.api.TransactionRef;
import io.quorate.node.transactions.api.TransactionApi;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The offsets of consumer groups by Kafka's rules: the last commit wins, and a member shows one epoch for all its
 * partitions. A node that does not coordinate the group refuses as NOT_LEADER. Event loop only.
 */
public interface OffsetApi {
    /** Stands for the epoch of a client that is no member, and for a leader epoch that is not known. */
    int NO_EPOCH = -1;

    /**
     * The sender of a request.
     *
     * @param instanceId empty unless the member is static
     * @param epoch the group's generation that the member was last told; negative without a member
     */
    record Sender(String memberId, String instanceId, long epoch) {
        public static final Sender NO_MEMBER = new Sender("", "", NO_EPOCH);

        public boolean isMember() {
            return epoch >= 0;
        }
    }

    /**
     * @param offset the next offset to read; a commit of a negative one deletes the stored offset
     * @param leaderEpoch the partition's generation at the last record that was read, or {@link #NO_EPOCH}
     */
    record Offset(TopicPartition partition, long offset, int leaderEpoch, String text) {}

    /**
     * Stores offsets whatever they were. Answers for each, in order, with the reason why it alone was left out. A
     * refusal of the sender stores none: FENCED (NOT_OWNER in a managed group) means that its epoch does
     * not entitle it.
     */
    void replace(String group, Sender sender, List<Offset> offsets, Consumer<Result<List<Optional<Refusal>>>> answer);

    /**
     * Like {@link #replace}, but the offsets count only if the producer's open transaction commits. A later commit wins.
     * A sender that is no member may do this beside Kafka's members. {@link TransactionApi} has further refusals.
     *
     * @param connection matters only unless the request enlists. One that is older than the coordinator's term, or than
     *     another one of this producer, is refused as OLD_CONNECTION, and the protocol must close it
     */
    void stage(
            String group,
            Sender sender,
            List<Offset> offsets,
            TransactionRef transaction,
            ProducerEpoch producer,
            TransactionApi.Connection connection,
            Consumer<Result<List<Optional<Refusal>>>> answer);

    /** @param pending the partitions whose offsets an open transaction or a link may change; the client must ask for them again */
    record Stable(List<Offset> offsets, List<TopicPartition> pending) {}

    /**
     * Answers with the offsets of the group, among them every acknowledged commit; with none if there is no such group.
     * It checks the sender only if that is a member. Lag exporters fetch too, so a fetch does not keep the group alive.
     * Any node passes the request on to the coordinator, if it can reach that one.
     *
     * @param topics empty for all topics. While a link holds the group, a request that names topics is refused as TOPIC_LINKED,
     *     because a consumer would start at an old offset
     */
    void fetch(String group, Sender sender, Optional<Set<String>> topics, Consumer<Result<Stable>> answer);

    /** Deletes a group without members. It is passed on as {@link #fetch} is. */
    void deleteGroup(String group, Consumer<Result<Boolean>> answer);

    /** Deletes the offsets in some partitions of a topic that no member reads. Answers whether there were any. */
    void delete(String group, String topic, List<Integer> partitions, Consumer<Result<Boolean>> answer);
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.fetch;

import io.quorate.kafka.fetch.FetchedPartition.Key;
import io.quorate.node.api.Budget;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.protocol.Errors;

/**
 * Knows which partitions a connection fetches, and in which order. A full request lists them all. With a session
 * (KIP-227), an incremental request lists only the changes. A connection has at most one session. Event loop only.
 *
 * <p>Clients leave a partition out while they work through its records. So such a partition is kept for a while.
 */
final class FetchSession {
    /** The id of a response without a session. */
    static final int NONE = 0;

    private static final int FIRST_EPOCH = 0;
    private static final int NO_SESSION_EPOCH = -1;
    private static final int FIRST_VERSION_WITH_IDS = 13;
    private static final int PARTITION_BYTES = 384;
    private static final int MAX_LEFT_OUT = 1_024;

    private final Budget memory;
    private final Function<Key, FetchedPartition> newPartition;
    private final Map<Key, FetchedPartition> wanted = new LinkedHashMap<>();

    /** The one that was left out first comes first. */
    private final Map<Key, FetchedPartition> leftOut = new LinkedHashMap<>();

    private int id = NONE;
    private int lastId;
    private int nextEpoch;
    private boolean usesIds;
    private boolean incremental;
    private long chargedBytes;

    /** @param memory that of all sessions of the node */
    FetchSession(Budget memory, Function<Key, FetchedPartition> newPartition) {
        this.memory = memory;
        this.newPartition = newPartition;
    }

    /** Applies a request, or returns the error that makes the client start again with a full one. */
    Errors update(FetchRequestData request, int version) {
        incremental = request.sessionEpoch() != FIRST_EPOCH && request.sessionEpoch() != NO_SESSION_EPOCH;
        Errors error = incremental ? check(request, version) : Errors.NONE;
        if (error != Errors.NONE) {
            return error;
        }
        if (!incremental) {
            wanted.values().forEach(this::keep);
            wanted.clear();
        }
        for (FetchTopic topic : request.topics()) {
            for (FetchPartition asked : topic.partitions()) {
                wanted.computeIfAbsent(new Key(topic.topic(), topic.topicId(), asked.partition()), this::keptOrNew)
                        .ask(asked);
            }
        }
        if (incremental) {
            request.forgottenTopicsData().forEach(this::forget);
            nextEpoch = nextEpoch == Integer.MAX_VALUE ? 1 : nextEpoch + 1;
            return charge() ? Errors.NONE : Errors.FETCH_SESSION_ID_NOT_FOUND;
        }
        end();
        if (request.sessionEpoch() == FIRST_EPOCH && !wanted.isEmpty() && charge()) {
            lastId = lastId % Integer.MAX_VALUE + 1;
            id = lastId;
            nextEpoch = 1;
            usesIds = version >= FIRST_VERSION_WITH_IDS;
        }
        return Errors.NONE;
    }

    private Errors check(FetchRequestData request, int version) {
        if (id == NONE || request.sessionId() != id) {
            return Errors.FETCH_SESSION_ID_NOT_FOUND;
        }
        if (request.sessionEpoch() != nextEpoch) {
            return Errors.INVALID_FETCH_SESSION_EPOCH;
        }
        return usesIds == (version >= FIRST_VERSION_WITH_IDS) ? Errors.NONE : Errors.FETCH_SESSION_TOPIC_ID_ERROR;
    }

    private FetchedPartition keptOrNew(Key key) {
        FetchedPartition kept = leftOut.remove(key);
        return kept == null ? newPartition.apply(key) : kept;
    }

    private void forget(ForgottenTopic topic) {
        for (int partition : topic.partitions()) {
            FetchedPartition forgotten = wanted.remove(new Key(topic.topic(), topic.topicId(), partition));
            if (forgotten != null) {
                keep(forgotten);
            }
        }
    }

    private void keep(FetchedPartition partition) {
        partition.leaveOut();
        if (partition.isOpen()) {
            leftOut.put(partition.key, partition);
        }
    }

    /** Ends the session and returns false if the node has no memory for its partitions. */
    private boolean charge() {
        long bytes = 0;
        for (Key key : wanted.keySet()) {
            bytes += PARTITION_BYTES + key.topic().length();
        }
        if (memory.used() - chargedBytes + bytes > memory.limit()) {
            end();
            return false;
        }
        memory.take(bytes - chargedBytes);
        chargedBytes = bytes;
        return true;
    }

    private void end() {
        id = NONE;
        memory.giveBack(chargedBytes);
        chargedBytes = 0;
    }

    int id() {
        return id;
    }

    /** Whether the response to the last request leaves out the partitions without news. */
    boolean isIncremental() {
        return incremental;
    }

    /** In the order in which they get room in a response. */
    Collection<FetchedPartition> partitions() {
        return wanted.values();
    }

    /** Moves the partitions that had records to the end, so that each gets its turn at the front. */
    void onAnswered(Collection<FetchedPartition> served) {
        for (FetchedPartition partition : served) {
            wanted.remove(partition.key);
            wanted.put(partition.key, partition);
        }
        if (id == NONE) {
            // Nothing counts their memory.
            wanted.values().removeIf(partition -> !partition.isOpen());
        }
    }

    /** Closes the partitions that were left out first, until the others have at most this many bytes. */
    void limitLeftOut(long maxBytes) {
        long bytes = 0;
        for (FetchedPartition partition : leftOut.values()) {
            bytes += partition.bufferedBytes();
        }
        Iterator<FetchedPartition> oldest = leftOut.values().iterator();
        while (oldest.hasNext() && (bytes > maxBytes || leftOut.size() > MAX_LEFT_OUT)) {
            FetchedPartition partition = oldest.next();
            bytes -= partition.bufferedBytes();
            partition.close();
            oldest.remove();
        }
    }

    void closeLeftOut() {
        leftOut.values().forEach(FetchedPartition::close);
        leftOut.clear();
    }

    /** Closes all reads. A session stays, and opens them again. */
    void closeReads() {
        closeLeftOut();
        wanted.values().forEach(FetchedPartition::close);
        if (id == NONE) {
            wanted.clear();
        }
    }

    void close() {
        end();
        closeReads();
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.route;

import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.Session;
import io.quorate.wire.session.SessionToken;
import io.quorate.wire.session.SessionToken.Seen;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Keeps the highest watermarks that this client has heard of each partition. That costs one look-up for a batch or a
 * response. Any thread.
 */
public final class ClientSession implements Session {
    /** Beyond this, the session leaves out its oldest partitions, as a token does. */
    private static final int MAX_PARTITIONS = 65_536;

    private final NavigableMap<Long, Seen> partitions = new TreeMap<>();
    private long listedFrom;

    /** The cluster of this session, as tokens name it; 0 until a node or a token has named one. */
    private int cluster;

    /** The cluster that the nodes have named last. */
    private int describedCluster;

    ClientSession() {}

    synchronized void onDescribed(String clusterId) {
        describedCluster = SessionToken.clusterOf(clusterId);
        if (cluster == 0) {
            cluster = describedCluster;
        }
    }

    /**
     * Notes the watermarks in an answer. Call it before the application can see the answer.
     *
     * @param groupId 0 if unknown. The session then cannot tell which partition it has seen, so it leaves out all
     * @param lastGeneration see {@link Seen#lastGeneration}
     */
    public synchronized void saw(long groupId, long lowWatermark, long highWatermark, long lastGeneration) {
        if (cluster != describedCluster && describedCluster != 0) {
            // These nodes refuse the session, and their offsets would spoil it for its own cluster.
            return;
        }
        if (groupId == 0) {
            leaveOutBelow(Long.MAX_VALUE);
        } else {
            note(groupId, new Seen(lowWatermark, highWatermark, lastGeneration));
        }
    }

    private void note(long groupId, Seen seen) {
        if (groupId >= listedFrom) {
            partitions.merge(groupId, seen, Seen::max);
        }
        if (partitions.size() > MAX_PARTITIONS) {
            leaveOutBelow(partitions.firstKey() + 1);
        }
    }

    private void leaveOutBelow(long groupId) {
        listedFrom = Math.max(listedFrom, groupId);
        partitions.headMap(listedFrom).clear();
    }

    /** Returns the part of the token that a request for one partition needs. */
    synchronized String tokenFor(long groupId) {
        NavigableMap<Long, Seen> needed = new TreeMap<>();
        Map.Entry<Long, Seen> newest = partitions.lastEntry();
        if (newest != null) {
            // The partition's topic may have been created again, and the node must have heard of that.
            needed.put(newest.getKey(), Seen.NOTHING);
        }
        if (partitions.containsKey(groupId)) {
            needed.put(groupId, partitions.get(groupId));
        }
        return new SessionToken(cluster, groupId == 0 ? Long.MAX_VALUE : listedFrom, needed).text();
    }

    /** See {@link SessionToken#highestGroupId}. */
    synchronized long highestGroupId() {
        return Math.max(partitions.isEmpty() ? 0 : partitions.lastKey(), listedFrom - 1);
    }

    @Override
    public synchronized String token() {
        return new SessionToken(cluster, listedFrom, partitions).text();
    }

    @Override
    public synchronized void merge(String token) {
        SessionToken other = parse(Objects.requireNonNull(token, "token"));
        if (!other.fits(cluster)) {
            throw new QuorateException(
                    "INVALID_SESSION",
                    "the session token is from a cluster with another cluster.id; merge it into a client of that cluster",
                    false,
                    Outcome.NOT_APPLIED,
                    null);
        }
        if (cluster == 0) {
            cluster = other.cluster();
        }
        leaveOutBelow(other.listedFrom());
        other.partitions().forEach(this::note);
    }

    private static SessionToken parse(String token) {
        try {
            return SessionToken.parse(token);
        } catch (IllegalArgumentException damaged) {
            throw new QuorateException("INVALID_ARGUMENT", damaged.getMessage(), false, Outcome.NOT_APPLIED, damaged);
        }
    }

    @Override
    public synchronized void reset() {
        partitions.clear();
        listedFrom = 0;
        cluster = describedCluster;
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire.session;

import io.quorate.wire.session.TokenText.Content;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Says how far a session has written or seen each partition. Partitions are named by group id, so an entry never
 * applies to another topic of the same name.
 *
 * <p>A token stays short by leaving out its oldest partitions. A reader of those has to ask the leader, whose log
 * covers everything that any session has seen.
 *
 * <p>It keeps only its encoded bytes. A node holds a token for each open read, and a map would take thirty times as
 * much memory.
 */
public final class SessionToken {
    /**
     * The highest watermarks of a partition that the session knows.
     *
     * @param lastGeneration a generation that had reached the high-water mark; 0 if unknown. It tells the session's
     *     records from others that got their offsets after a recovery
     */
    public record Seen(long lowWatermark, long highWatermark, long lastGeneration) {
        public static final Seen NOTHING = new Seen(0, 0);

        public Seen(long lowWatermark, long highWatermark) {
            this(lowWatermark, highWatermark, 0);
        }

        /** Of two generations at one high-water mark it keeps the older one, which a recovery may have cut. */
        public Seen max(Seen other) {
            boolean isOlder =
                    other.lastGeneration != 0 && (lastGeneration == 0 || other.lastGeneration < lastGeneration);
            Seen end = other.highWatermark > highWatermark || (other.highWatermark == highWatermark && isOlder)
                    ? other
                    : this;
            return new Seen(Math.max(lowWatermark, other.lowWatermark), end.highWatermark, end.lastGeneration);
        }
    }

    /** The token of a new session. Its text is empty. */
    public static final SessionToken EMPTY = new SessionToken(0, 0, new TreeMap<>());

    private final byte[] bytes;
    private final int cluster;
    private final long newestGroupId;

    /**
     * @param cluster see {@link #clusterOf}; 0 matches any cluster
     * @param listedFrom the token leaves out the partitions with lower group ids, and more if it has no room for them
     * @param partitions by group id
     */
    public SessionToken(int cluster, long listedFrom, NavigableMap<Long, Seen> partitions) {
        NavigableMap<Long, Seen> listed = partitions.tailMap(listedFrom, true);
        this.bytes = TokenText.encode(new Content(cluster, listedFrom, listed));
        this.cluster = cluster;
        this.newestGroupId = listed.isEmpty() ? 0 : listed.lastKey();
    }

    private static SessionToken of(Content content) {
        return new SessionToken(content.cluster(), content.listedFrom(), content.partitions());
    }

    /** Returns the token of a session that knows one partition. */
    public static SessionToken of(String clusterId, long groupId, long lowWatermark, long highWatermark) {
        return of(clusterId, groupId, new Seen(lowWatermark, highWatermark));
    }

    public static SessionToken of(String clusterId, long groupId, Seen seen) {
        NavigableMap<Long, Seen> partitions = new TreeMap<>();
        partitions.put(groupId, seen);
        return new SessionToken(clusterOf(clusterId), 0, partitions);
    }

    /**
     * Reads a token, or merges several that are joined with dots.
     *
     * @throws IllegalArgumentException if the text is damaged or too long, or joins tokens of different clusters
     */
    public static SessionToken parse(String text) {
        return of(TokenText.parse(text));
    }

    /** Returns the number that stands for a cluster in its tokens; 0 only for an empty id. */
    public static int clusterOf(String clusterId) {
        byte[] id = clusterId.getBytes(StandardCharsets.UTF_8);
        return id.length == 0 ? 0 : TokenText.checksum(id, id.length) | 1;
    }

    /** See {@link #clusterOf}. */
    public int cluster() {
        return cluster;
    }

    /** @param other see {@link #clusterOf} */
    public boolean fits(int other) {
        return TokenText.match(cluster, other);
    }

    /** The token leaves out the partitions with lower group ids. */
    public long listedFrom() {
        return TokenText.decode(bytes).listedFrom();
    }

    /** Returns a copy of the entries, by group id. */
    public NavigableMap<Long, Seen> partitions() {
        return TokenText.decode(bytes).partitions();
    }

    /** Returns the watermarks that an answer must reach. Empty if the token leaves the partition out. */
    public Optional<Seen> seen(long groupId) {
        Content content = TokenText.decode(bytes);
        return groupId < content.listedFrom()
                ? Optional.empty()
                : Optional.of(content.partitions().getOrDefault(groupId, Seen.NOTHING));
    }

    /** The highest group id that the session has used, or 0. A node that does not know it may know a deleted topic. */
    public long newestGroupId() {
        return newestGroupId;
    }

    /** No partition that the session has used has a higher group id, not even one that the token leaves out. */
    public long highestGroupId() {
        return Math.max(newestGroupId, listedFrom() - 1);
    }

    /**
     * Returns the token that covers both.
     *
     * @throws IllegalArgumentException if they are from different clusters
     */
    public SessionToken merge(SessionToken other) {
        return of(TokenText.decode(bytes).absorb(TokenText.decode(other.bytes)));
    }

    /** Returns at most 1,024 characters that need no escaping in an address, a header or a cookie. */
    public String text() {
        return newestGroupId == 0 && listedFrom() == 0 ? "" : TokenText.of(bytes);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof SessionToken token && Arrays.equals(bytes, token.bytes);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }

    @Override
    public String toString() {
        return TokenText.decode(bytes).toString();
    }
}

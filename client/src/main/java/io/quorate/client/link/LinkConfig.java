/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.link;

import java.util.List;

/** The topics that a link copies, also those that the source gets later, and its rate. Immutable. */
public final class LinkConfig {
    /** Selects no topic yet. */
    public static final LinkConfig NONE = new LinkConfig(false, List.of(), List.of(), List.of(), 0, false);

    private final boolean allTopics;
    private final List<String> topics;
    private final List<String> prefixes;
    private final List<String> excludedTopics;
    private final long maxBytesPerSecond;
    private final boolean standby;

    private LinkConfig(
            boolean allTopics,
            List<String> topics,
            List<String> prefixes,
            List<String> excludedTopics,
            long maxBytesPerSecond,
            boolean standby) {
        this.allTopics = allTopics;
        this.topics = List.copyOf(topics);
        this.prefixes = List.copyOf(prefixes);
        this.excludedTopics = List.copyOf(excludedTopics);
        this.maxBytesPerSecond = maxBytesPerSecond;
        this.standby = standby;
    }

    /** Internal topics never count. */
    public LinkConfig withAllTopics(boolean all) {
        return new LinkConfig(all, topics, prefixes, excludedTopics, maxBytesPerSecond, standby);
    }

    public LinkConfig withTopics(List<String> names) {
        return new LinkConfig(allTopics, names, prefixes, excludedTopics, maxBytesPerSecond, standby);
    }

    public LinkConfig withPrefixes(List<String> beginnings) {
        return new LinkConfig(allTopics, topics, beginnings, excludedTopics, maxBytesPerSecond, standby);
    }

    /** These topics stay behind, even if they are selected. */
    public LinkConfig withExcludedTopics(List<String> names) {
        return new LinkConfig(allTopics, topics, prefixes, names, maxBytesPerSecond, standby);
    }

    /** @param limit how much each node may fetch for this link; 0 means no limit */
    public LinkConfig withMaxBytesPerSecond(long limit) {
        return new LinkConfig(allTopics, topics, prefixes, excludedTopics, limit, standby);
    }

    /** A standby also keeps its users and rules equal to those of the source, which must be a Quorate cluster. */
    public LinkConfig withStandby(boolean isStandby) {
        return new LinkConfig(allTopics, topics, prefixes, excludedTopics, maxBytesPerSecond, isStandby);
    }

    public boolean allTopics() {
        return allTopics;
    }

    public List<String> topics() {
        return topics;
    }

    public List<String> prefixes() {
        return prefixes;
    }

    public List<String> excludedTopics() {
        return excludedTopics;
    }

    public long maxBytesPerSecond() {
        return maxBytesPerSecond;
    }

    public boolean standby() {
        return standby;
    }
}

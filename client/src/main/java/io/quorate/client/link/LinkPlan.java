/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.link;

import java.util.List;

/** The topics that a new link copies, and the problems that stand in its way. */
public final class LinkPlan {
    /** A topic of the source. */
    public static final class Topic {
        private final String name;
        private final int partitions;
        private final long offsets;

        public Topic(String name, int partitions, long offsets) {
            this.name = name;
            this.partitions = partitions;
            this.offsets = offsets;
        }

        public String name() {
            return name;
        }

        public int partitions() {
            return partitions;
        }

        /** The offsets between the start and the end of its partitions. It has at most as many records. */
        public long offsets() {
            return offsets;
        }
    }

    private final boolean created;
    private final String sourceClusterId;
    private final List<Topic> topics;
    private final int groups;
    private final List<String> problems;
    private final List<String> warnings;

    public LinkPlan(
            boolean created,
            String sourceClusterId,
            List<Topic> topics,
            int groups,
            List<String> problems,
            List<String> warnings) {
        this.created = created;
        this.sourceClusterId = sourceClusterId;
        this.topics = List.copyOf(topics);
        this.groups = groups;
        this.problems = List.copyOf(problems);
        this.warnings = List.copyOf(warnings);
    }

    /** Whether the link exists now. */
    public boolean created() {
        return created;
    }

    public String sourceClusterId() {
        return sourceClusterId;
    }

    public List<Topic> topics() {
        return topics;
    }

    /** The number of consumer groups with offsets in these topics. */
    public int groups() {
        return groups;
    }

    /** Each keeps the link from being created, and names its cure. */
    public List<String> problems() {
        return problems;
    }

    /** The ways in which the copy will differ from the source. */
    public List<String> warnings() {
        return warnings;
    }
}

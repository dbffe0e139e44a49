/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.link;

import java.util.List;

/** The topics of a link that are to be promoted. Immutable. */
public final class Promotion {
    /** All topics of the link. */
    public static final Promotion ALL = new Promotion(List.of(), false, false, 0);

    private final List<String> topics;
    private final boolean differencesAccepted;
    private final boolean forced;
    private final long skippedOffsets;

    private Promotion(List<String> topics, boolean differencesAccepted, boolean forced, long skippedOffsets) {
        this.topics = List.copyOf(topics);
        this.differencesAccepted = differencesAccepted;
        this.forced = forced;
        this.skippedOffsets = skippedOffsets;
    }

    /** @param names none means all topics of the link */
    public Promotion withTopics(List<String> names) {
        return new Promotion(names, differencesAccepted, forced, skippedOffsets);
    }

    /** Also promotes topics that are halted, or that may differ from the source. The source must still answer. */
    public Promotion withDifferencesAccepted(boolean accepted) {
        return new Promotion(topics, accepted, forced, skippedOffsets);
    }

    /** Promotes without asking the source, and so loses what is not copied yet. A preview tells the risks. */
    public Promotion withForce(boolean force) {
        return new Promotion(topics, differencesAccepted, force, skippedOffsets);
    }

    /**
     * A forced promotion leaves a hole in each partition, so that no offset of a lost record is given again.
     *
     * @param offsets the size of the hole beyond the highest known end; 0 means a billion
     */
    public Promotion withSkippedOffsets(long offsets) {
        return new Promotion(topics, differencesAccepted, forced, offsets);
    }

    public List<String> topics() {
        return topics;
    }

    public boolean differencesAccepted() {
        return differencesAccepted;
    }

    public boolean forced() {
        return forced;
    }

    public long skippedOffsets() {
        return skippedOffsets;
    }
}

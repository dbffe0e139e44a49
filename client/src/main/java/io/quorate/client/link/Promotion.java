/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.link;

import java.util.List;

/** The topics of a link that are to be promoted. Immutable. */
public final class Promotion {
    /** All topics of the link. */
    public static final Promotion ALL = new Promotion(List.of(), false);

    private final List<String> topics;
    private final boolean differencesAccepted;

    private Promotion(List<String> topics, boolean differencesAccepted) {
        this.topics = List.copyOf(topics);
        this.differencesAccepted = differencesAccepted;
    }

    /** @param names none means all topics of the link */
    public Promotion withTopics(List<String> names) {
        return new Promotion(names, differencesAccepted);
    }

    /** Also promotes topics that are halted, or that may differ from the source. The source must still answer. */
    public Promotion withDifferencesAccepted(boolean accepted) {
        return new Promotion(topics, accepted);
    }

    public List<String> topics() {
        return topics;
    }

    public boolean differencesAccepted() {
        return differencesAccepted;
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.link;

import java.util.List;

/** The options of {@link Links#reverse}. Immutable. */
public final class Reversal {
    /** Loses nothing, and keeps no uncopied record. */
    public static final Reversal DEFAULT = new Reversal(false, List.of());

    private final boolean differencesAccepted;
    private final List<ReversalStatus.Uncopied> kept;

    private Reversal(boolean differencesAccepted, List<ReversalStatus.Uncopied> kept) {
        this.differencesAccepted = differencesAccepted;
        this.kept = List.copyOf(kept);
    }

    /** As {@link Promotion#withDifferencesAccepted}. */
    public Reversal withDifferencesAccepted(boolean accepted) {
        return new Reversal(accepted, kept);
    }

    /** @param topics of earlier answers, whose uncopied records stay at the source. Only those that may stay count */
    public Reversal withKept(List<ReversalStatus.Uncopied> topics) {
        return new Reversal(differencesAccepted, topics);
    }

    public boolean differencesAccepted() {
        return differencesAccepted;
    }

    public List<ReversalStatus.Uncopied> kept() {
        return kept;
    }
}

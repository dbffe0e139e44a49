/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.link;

import java.util.List;

/**
 * Manages links. A link copies topics from a cluster that speaks Kafka's protocol: their committed records with equal
 * offsets, their settings, and the offsets of their consumer groups.
 *
 * <p>Thread-safe. Each method waits for its answer, may be repeated, and throws {@link io.quorate.client.QuorateException}
 * if it is refused or out of time. The methods that create, promote and reverse ask the source, so they may take 30 s longer than
 * the client's request timeout.
 */
public interface Links {
    /**
     * Creates a link, unless the plan has problems. Check {@link LinkPlan#created}.
     *
     * @param link also the name of the source's file in each node's {@code links.sources_dir}
     */
    LinkPlan create(String link, LinkConfig config);

    /** Returns the plan of {@link #create}, and changes nothing. */
    LinkPlan previewCreate(String link, LinkConfig config);

    /** Fails as UNKNOWN_LINK if there is no such link. */
    LinkInfo describe(String link);

    /** Returns all links, without their topics. */
    List<LinkInfo> list();

    /**
     * Ends the copying of topics for good, and lets applications write them. It does so only if nothing stands in the way.
     * Repeat the call until {@link PromotionStatus#done}.
     */
    PromotionStatus promote(String link, Promotion promotion);

    /** Returns the obstacles of {@link #promote}, and changes nothing. */
    PromotionStatus previewPromote(String link, Promotion promotion);

    /**
     * Takes the next step of a switch between two Quorate clusters. It fences the source's topics, promotes them here, lets the
     * source copy them, and deletes the link here. It also works after a promotion, forced or not. Repeat the call until {@link
     * ReversalStatus#done}; from then on it fails as UNKNOWN_LINK. The source's nodes need a file with the link's name that leads
     * to this cluster.
     *
     * @param source {@link io.quorate.client.QuorateClient#links} of a client of the link's source
     */
    ReversalStatus reverse(String link, Links source, Reversal reversal);

    /**
     * Returns the obstacles that the fence of {@link #reverse} would not remove, and changes nothing. Wait until there is none,
     * because producers wait from the fence on.
     */
    ReversalStatus previewReverse(String link, Links source, Reversal reversal);

    /**
     * Deletes a topic that a reversal has fenced in this cluster, which then copies it anew. Fails as CHANGE_REFUSED if that fence has
     * ended, because the topic may have further records then.
     */
    void deleteUncopied(ReversalStatus.Uncopied topic);

    /**
     * Lets a link that a restore has paused follow its source again. It then deletes the restored records that the source has deleted,
     * and replaces the offsets of the groups. Any other link stays as it is.
     */
    void resume(String link);

    /** Deletes a link whose topics are all promoted, and keeps those. Returns false if there was no such link. */
    boolean delete(String link);
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.link;

import java.util.List;

/**
 * Manages links. A link copies topics from a cluster that speaks Kafka's protocol: their committed records with equal
 * offsets, their settings, and the offsets of their consumer groups.
 *
 * <p>Thread-safe. Each method waits for its answer, may be repeated, and throws {@link io.quorate.client.QuorateException}
 * if it is refused or out of time. The methods that create and promote ask the source, so they may take 30 s longer than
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

    /** Deletes a link whose topics are all promoted, and keeps those. Returns false if there was no such link. */
    boolean delete(String link);
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.links.proof;

import io.quorate.node.cluster.security.Rule;
import java.util.List;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.SortedSet;

/**
 * The ACLs and quotas of a source, in Quorate's terms.
 *
 * @param users all that have a rule, a quota or a password there
 * @param quotas by principal
 * @param widened one sentence for each denial that covers more here
 * @param leftOut one sentence for each thing that cannot be copied
 */
public record SourceAccess(
        SortedSet<String> users,
        List<Rule> rules,
        SortedMap<String, Rates> quotas,
        List<String> widened,
        List<String> leftOut) {
    /** In bytes per second; empty if the source sets none. */
    public record Rates(OptionalLong write, OptionalLong read) {}
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.link;

import io.quorate.internal.v1.StoredLink;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import java.util.Optional;

/** Says which link copies users and rules. Only one does, because two sources would revoke each other's users. */
public final class StandbyRule {
    private StandbyRule() {}

    /** Whether the link is meant to copy users and rules now. */
    public static boolean follows(StoredLink link) {
        return link.getStandby() && !link.getPromoted();
    }

    /** Empty if no link copies users and rules. */
    public static Optional<String> copier(LinkTable links) {
        return links.all().stream()
                .filter(StandbyRule::follows)
                .map(StoredLink::getName)
                .findFirst();
    }

    /**
     * A restore takes the newest users. A link that has ended by then must not undo their changes.
     *
     * @param newest the links from the time of those users
     */
    public static StoredLink restored(StoredLink link, LinkTable newest) {
        return link.toBuilder()
                .setStandby(link.getStandby()
                        && (link.getPromoted() || copier(newest).equals(Optional.of(link.getName()))))
                .build();
    }

    /** Empty if this link may change users and rules. */
    public static Optional<Refusal> whyNot(LinkTable links, String link) {
        Optional<String> copier = copier(links);
        return copier.equals(Optional.of(link))
                ? Optional.empty()
                : Optional.of(Refusal.of(
                        Reason.CHANGE_REFUSED,
                        copier.map(other -> "link \"" + other
                                        + "\" is the standby of this cluster; promote or delete that one first")
                                .orElse("link \"" + link + "\" was promoted or deleted meanwhile")));
    }
}

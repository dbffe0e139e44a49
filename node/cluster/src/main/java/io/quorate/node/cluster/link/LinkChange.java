/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.link;

import io.quorate.internal.v1.ChangeLinksCommand;
import io.quorate.node.api.Refusal;
import java.util.Optional;

/** A change of the links alone. The registry passes it on, and only this package and the codec read the message. */
public record LinkChange(ChangeLinksCommand command) {
    /** Returns why nothing has changed; empty if the change is applied. */
    public Optional<Refusal> applyTo(LinkTable links) {
        return links.apply(command);
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.links.source;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;

/** The sources that a node's own configuration allows it to call. Any thread. */
public interface LinkSources {
    /** Reaches nothing. */
    LinkSources NONE =
            source -> new Result.Refused<>(Refusal.of(Reason.SOURCE_UNAVAILABLE, "this node calls no source"));

    /**
     * Returns new calls to the source of this name. It neither blocks nor connects, so a missing or invalid file of the source
     * shows in the answers. It is refused if the node can call no source at all.
     */
    Result<SourceCalls> open(String source);
}

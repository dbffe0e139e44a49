/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.namespace;

import io.quorate.node.api.Refusal;
import java.util.Locale;

/** An amount that a namespace can limit, in the whole cluster. Logs store the position of a constant. */
public enum Limit {
    REPLICAS,
    STORED_BYTES,
    GROUPS,
    OFFSETS,
    TRANSACTIONAL_IDS,
    USERS,
    TOKENS,
    RULES,
    QUEUES,
    QUEUE_ROWS;

    /** Returns the name of its field in the API. */
    public String field() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Names the amount in a sentence. */
    public String label() {
        return field().replace('_', ' ');
    }

    /** Returns the command that raises this limit. */
    public String cure(String prefix) {
        return "`quorate namespace alter " + prefix + " --max-" + field().replace('_', '-') + "`";
    }

    /** Refuses growth where the amount in the whole cluster is not known exactly. */
    Refusal noRoom(String prefix, long more, long most) {
        String cure =
                this == TRANSACTIONAL_IDS ? "reuse its ids, or wait until one is finished and unused" : "delete groups";
        return Refusal.of(
                        Refusal.Reason.LIMIT_REACHED,
                        "namespace \"" + prefix + "\" has no room for " + more + " more within its limit of " + most
                                + " " + label() + "; " + cure + ", or ask an administrator of the cluster for "
                                + cure(prefix))
                .with("namespace", prefix)
                .with("limit", field());
    }

    /** Refuses a change after which the namespace would have {@code wanted}. */
    public Refusal refusal(String prefix, long wanted, long most) {
        return Refusal.of(
                        Refusal.Reason.LIMIT_REACHED,
                        "namespace \"" + prefix + "\" would have " + wanted + " " + label() + ", the limit is " + most
                                + "; remove some, or ask an administrator of the cluster for " + cure(prefix))
                .with("namespace", prefix)
                .with("limit", field());
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.security;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import java.time.Duration;
import java.util.Optional;

/**
 * The size limits of the {@link AccessState}. They are checked when a change is applied, so they must be the same on
 * all nodes. Each full list fits into the 4 MiB that gRPC clients accept by default.
 */
public final class AccessLimits {
    public static final int MAX_USERS = 5_000;
    public static final int MAX_SANS = 10_000;
    public static final int MAX_SANS_PER_USER = 8;

    /** Names and SANs of deleted users. It exceeds the two limits above together, so some are not in use. */
    public static final int MAX_DELETIONS = 20_000;

    public static final int MAX_TOKENS = 10_000;

    /** Users create their own tokens, so one user must not be able to take all. */
    public static final int MAX_TOKENS_PER_USER = 100;

    /** Operators can set a lower limit. The metadata leader checks it before it proposes a token. */
    public static final Duration MAX_TOKEN_LIFETIME = Duration.ofDays(3_650);

    /** A retry that comes after this many other changes is carried out again. */
    public static final int REMEMBERED_REQUESTS = 1_000;

    public static final int MAX_RULES = 14_000;
    public static final int MAX_RULES_PER_PRINCIPAL = 500;

    /** Of the name or prefix in a rule, in UTF-8. */
    public static final int MAX_RULE_NAME_BYTES = 200;

    /** In UTF-8. */
    public static final int MAX_FOREIGN_NAME_BYTES = 200;

    /** Of a rule's principal and name together, in UTF-8. Only a foreign name can exceed it. */
    public static final int MAX_RULE_BYTES = 264;

    private AccessLimits() {}

    static Optional<Refusal> check(String owner, long wanted, String things, int limit) {
        return wanted <= limit
                ? Optional.empty()
                : Optional.of(Refusal.of(
                        Reason.LIMIT_REACHED,
                        owner + " would have " + wanted + " " + things + ", the limit is " + limit
                                + "; remove some first"));
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.security;

import java.util.Locale;

/**
 * The operations that a {@link Rule} allows or denies. A rule that allows any of them also allows DESCRIBE; on the
 * cluster, only ALTER and ALL do.
 */
public enum Operation {
    READ,
    WRITE,
    CREATE,
    DELETE,
    ALTER,
    DESCRIBE,
    ALL,
    /** The part of DESCRIBE that reads settings over Kafka's protocol. */
    DESCRIBE_CONFIGS,
    /** The part of ALTER that changes settings. */
    ALTER_CONFIGS,
    /** Kafka's tools write this operation on the cluster. No call needs it. */
    IDEMPOTENT_WRITE;

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}

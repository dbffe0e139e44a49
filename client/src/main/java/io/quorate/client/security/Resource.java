/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.security;

import java.util.Locale;

/**
 * The object of a right: the cluster, one topic, group or transaction, or all of those whose names begin alike.
 *
 * @param name   empty for the cluster
 * @param prefix whether all names that begin with {@code name} are meant. No prefix covers an internal topic
 */
public record Resource(Kind kind, String name, boolean prefix) {
    public enum Kind {
        TOPIC,
        GROUP,
        CLUSTER,
        /** A transactional id. */
        TRANSACTION;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public static final Resource CLUSTER = new Resource(Kind.CLUSTER, "", false);

    public static Resource topic(String name) {
        return new Resource(Kind.TOPIC, name, false);
    }

    public static Resource topicPrefix(String prefix) {
        return new Resource(Kind.TOPIC, prefix, true);
    }

    public static Resource group(String name) {
        return new Resource(Kind.GROUP, name, false);
    }

    public static Resource groupPrefix(String prefix) {
        return new Resource(Kind.GROUP, prefix, true);
    }

    public static Resource transaction(String transactionalId) {
        return new Resource(Kind.TRANSACTION, transactionalId, false);
    }

    public static Resource transactionPrefix(String prefix) {
        return new Resource(Kind.TRANSACTION, prefix, true);
    }

    @Override
    public String toString() {
        if (prefix) {
            return name.isEmpty() ? "all " + kind + "s" : kind + "s that begin with " + name;
        }
        return kind == Kind.CLUSTER ? "the cluster" : kind + " " + name;
    }
}

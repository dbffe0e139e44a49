/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.security;

import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Manages namespaces. A namespace covers the topics, groups, transactional ids and users whose names begin with its prefix.
 * No method deletes or changes any of them. The methods wait, fail and repeat as those of {@link SecurityAdmin} do.
 */
public interface NamespaceAdmin {
    /** An amount that a namespace can limit, in the whole cluster. Later releases may add constants. */
    enum Limit {
        /** The partitions of each topic times its replication factor. */
        REPLICAS,
        STORED_BYTES,
        GROUPS,
        OFFSETS,
        TRANSACTIONAL_IDS,
        USERS,
        TOKENS,
        RULES,
        QUEUES,
        /** The room of its queues for unfinished records, beyond 32 for each queue and partition. */
        QUEUE_ROWS;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * The values that a new topic gets where its creator names none.
     *
     * @param partitions 0 for no default
     * @param replicationFactor 0 for no default
     */
    record TopicDefaults(int partitions, int replicationFactor, Map<String, String> settings) {}

    /**
     * @param limits only those that are set
     * @param usage lacks an amount that the cluster cannot find out now
     * @param full whether appends are refused, because the topics store more than the limit
     */
    record NamespaceInfo(
            String prefix,
            int topics,
            Map<Limit, Long> limits,
            Map<Limit, Long> usage,
            boolean full,
            TopicDefaults defaults,
            List<String> administrators) {}

    /**
     * Fails as CHANGE_REFUSED if the prefix begins that of another namespace, or the other way round.
     *
     * @param prefix 2 to 60 characters of [A-Za-z0-9._-], of which the last is ".", "-" or "_"
     */
    NamespaceInfo create(String prefix, NamespaceChange values);

    NamespaceInfo alter(String prefix, NamespaceChange change);

    /** Fails as INVALID_ARGUMENT if there is no such namespace. */
    NamespaceInfo describe(String prefix);

    /** Returns the namespaces that the caller may see, in the order of their prefixes. */
    List<NamespaceInfo> list();

    /** Ends the limits, the defaults and the rights of the administrators. Returns false if there was no such namespace. */
    boolean delete(String prefix);
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.namespace;

import java.util.Map;
import java.util.TreeMap;

/**
 * The amounts that a namespace has in the registry.
 *
 * @param amounts its replicas, users, rules, queues with their room, and the tokens that have not expired
 */
public record Holdings(int topics, Map<Limit, Long> amounts) {
    public Holdings with(Map<Limit, Long> measured) {
        Map<Limit, Long> all = new TreeMap<>(amounts);
        all.putAll(measured);
        return new Holdings(topics, all);
    }
}

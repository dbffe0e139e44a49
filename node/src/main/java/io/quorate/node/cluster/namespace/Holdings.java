/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.namespace;

import java.util.Map;

/**
 * The amounts that a namespace has in the registry.
 *
 * @param amounts its replicas, users, rules, and the tokens that have not expired
 */
public record Holdings(int topics, Map<Limit, Long> amounts) {}

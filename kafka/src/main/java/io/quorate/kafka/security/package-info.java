/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How do Kafka's clients log in, and manage users, rules and quotas?
 *
 * <p>Start at {@link io.quorate.kafka.security.SecurityApis}.
 */
@NullMarked
package io.quorate.kafka.security;

import org.jspecify.annotations.NullMarked;

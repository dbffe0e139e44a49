/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How do Kafka's clients use consumer groups?
 *
 * <p>Start at {@link io.quorate.kafka.groups.ClassicGroupApis}.
 */
@NullMarked
package io.quorate.kafka.groups;

import org.jspecify.annotations.NullMarked;

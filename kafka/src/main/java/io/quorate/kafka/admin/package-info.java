/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How do Kafka's tools change settings and placements?
 *
 * <p>Start at {@link io.quorate.kafka.admin.AdminApis}.
 */
@NullMarked
package io.quorate.kafka.admin;

import org.jspecify.annotations.NullMarked;

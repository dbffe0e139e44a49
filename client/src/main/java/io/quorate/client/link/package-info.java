/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How do topics move here from a cluster that speaks Kafka's protocol?
 *
 * <p>Start with {@link io.quorate.client.link.Links}.
 */
@NullMarked
package io.quorate.client.link;

import org.jspecify.annotations.NullMarked;

/* SPDX-License-Identifier: Apache-2.0 */

/**
 * How do an application's traces follow its records? Start with {@link io.quorate.client.tracing.Tracing}.
 *
 * <p>Only this package needs {@code io.opentelemetry:opentelemetry-api}, which the application adds itself.
 */
@NullMarked
package io.quorate.client.tracing;

import org.jspecify.annotations.NullMarked;

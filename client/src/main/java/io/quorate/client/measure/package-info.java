/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does a benchmark read records, and watch the machine meanwhile?
 *
 * <p>Read {@link io.quorate.client.measure.Readers} first. {@code quorate bench} and the comparisons with other logs
 * share these classes, so that their figures mean the same. They are not for applications, and may change in any
 * release.
 */
@NullMarked
package io.quorate.client.measure;

import org.jspecify.annotations.NullMarked;

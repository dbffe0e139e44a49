/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does a reactive application get the records of a consumer?
 *
 * <p>Read {@link io.quorate.client.flow.RecordPublisher} first. The guide is docs/guides/java-client.md.
 */
@NullMarked
package io.quorate.client.flow;

import org.jspecify.annotations.NullMarked;

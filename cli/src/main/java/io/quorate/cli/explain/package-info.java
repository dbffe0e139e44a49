/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Why is a topic not served, or a consumer group not making progress?
 *
 * <p>Read {@link io.quorate.cli.explain.ExplainVerb} first, then {@link io.quorate.cli.explain.Evidence} and
 * {@link io.quorate.cli.explain.Diagnosis}. For consumer groups, go on with
 * {@link io.quorate.cli.explain.GroupInquiry}.
 */
@NullMarked
package io.quorate.cli.explain;

import org.jspecify.annotations.NullMarked;

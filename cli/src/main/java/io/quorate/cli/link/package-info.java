/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does an operator move topics here from Kafka, prove that nothing differs, and return?
 *
 * <p>Start with {@link io.quorate.cli.link.LinkVerb}.
 */
@NullMarked
package io.quorate.cli.link;

import org.jspecify.annotations.NullMarked;

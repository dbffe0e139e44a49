/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does the command read and change a link's source, without any code of the link?
 *
 * <p>Start with {@link io.quorate.kafka.proof.KafkaSourceReader}.
 */
@NullMarked
package io.quorate.kafka.proof;

import org.jspecify.annotations.NullMarked;

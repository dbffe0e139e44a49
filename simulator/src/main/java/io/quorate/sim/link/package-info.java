/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Do links keep their promises? Read {@code LinkRun}. In a {@code Move} the source is a model of Kafka, and in a {@code Switch} it is
 * a second cluster.
 */
@NullMarked
package io.quorate.sim.link;

import org.jspecify.annotations.NullMarked;

/* SPDX-License-Identifier: Apache-2.0 */
/** How do the partitions that a node leads follow their source? Read {@link io.quorate.node.links.copy.PartitionCopier}. */
@NullMarked
package io.quorate.node.links.copy;

import org.jspecify.annotations.NullMarked;

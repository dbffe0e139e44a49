/* SPDX-License-Identifier: Apache-2.0 */
/** What does a partition know of the link that copies it? Read {@link io.quorate.node.replication.link.LinkStep}. */
@NullMarked
package io.quorate.node.replication.link;

import org.jspecify.annotations.NullMarked;

/* SPDX-License-Identifier: Apache-2.0 */
/** What runs on each node for links? Read {@link io.quorate.node.links.service.LinkService}. */
@NullMarked
package io.quorate.node.links.service;

import org.jspecify.annotations.NullMarked;

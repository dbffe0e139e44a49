/* SPDX-License-Identifier: Apache-2.0 */
/** What may callers ask of links? Read {@link io.quorate.node.links.api.LinkApi}. */
@NullMarked
package io.quorate.node.links.api;

import org.jspecify.annotations.NullMarked;

/* SPDX-License-Identifier: Apache-2.0 */
/**
 * What does a message look like in JSON?
 *
 * <p>Read {@link io.quorate.node.http.json.Shape} first. {@code JsonInput}, {@code JsonOutput} and {@code Schemas}
 * read, write and describe a shape.
 */
@NullMarked
package io.quorate.node.http.json;

import org.jspecify.annotations.NullMarked;

/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How do the tables of {@code docs/reference} come from the code? Start with {@link
 * io.quorate.manual.reference.ReferenceTest}, which names the source of each table. No text about the product stands in this
 * package: a meaning belongs to its definition, where users meet it too.
 */
package io.quorate.manual.reference;

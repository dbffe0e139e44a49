/* SPDX-License-Identifier: Apache-2.0 */

/** How does an operator work with the archive? Start at {@link io.quorate.cli.archive.ArchiveVerb}. */
@NullMarked
package io.quorate.cli.archive;

import org.jspecify.annotations.NullMarked;

/* SPDX-License-Identifier: Apache-2.0 */
/**
 * What is in the file of a support bundle?
 *
 * <p>Read {@link io.quorate.cli.bundle.Manifest} first, then {@link io.quorate.cli.bundle.BundleWriter} and {@link
 * io.quorate.cli.bundle.Bundle}.
 */
@NullMarked
package io.quorate.cli.bundle;

import org.jspecify.annotations.NullMarked;

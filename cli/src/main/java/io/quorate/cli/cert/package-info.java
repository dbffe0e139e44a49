/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does an operator get certificates?
 *
 * <p>Read {@link io.quorate.cli.cert.CertVerb} first. {@code Issuing} has what its three verbs share.
 */
@NullMarked
package io.quorate.cli.cert;

import org.jspecify.annotations.NullMarked;

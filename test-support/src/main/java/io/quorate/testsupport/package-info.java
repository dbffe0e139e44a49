/* SPDX-License-Identifier: Apache-2.0 */
/**
 * What does the build print and check around every test? JUnit loads these classes by itself. Start at {@link
 * io.quorate.testsupport.BuildSession}.
 */
@NullMarked
package io.quorate.testsupport;

import org.jspecify.annotations.NullMarked;

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Gives four I/O loops to all nodes that a test class starts, as processes or in this JVM. So a small machine tests both
 * arrangements in one run. {@code -Dquorate.ioLoops=N} decides for all classes instead.
 */
public final class FourIoLoops implements BeforeAllCallback, AfterAllCallback {
    static final String PROPERTY = "quorate.ioLoops";

    private static final boolean IS_GIVEN = System.getProperty(PROPERTY) != null;

    @Override
    public void beforeAll(ExtensionContext context) {
        if (!IS_GIVEN) {
            System.setProperty(PROPERTY, "4");
        }
    }

    @Override
    public void afterAll(ExtensionContext context) {
        if (!IS_GIVEN) {
            System.clearProperty(PROPERTY);
        }
    }
}

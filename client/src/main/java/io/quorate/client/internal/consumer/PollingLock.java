/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.consumer;

import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;

/** The lock of the thread that polls a consumer and runs its handler. */
final class PollingLock extends ReentrantLock {
    /** Whether the holder is in {@code System.exit}. It then waits for the shutdown hooks, and never unlocks. */
    boolean isHolderExiting() {
        Thread holder = getOwner();
        return holder != null && isExiting(holder);
    }

    static boolean isExiting(Thread thread) {
        return Stream.of(thread.getStackTrace())
                .anyMatch(frame -> frame.getClassName().equals(Runtime.class.getName())
                        && frame.getMethodName().equals("exit"));
    }
}

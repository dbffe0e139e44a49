/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.sends;

import io.quorate.client.QuorateException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Knows what the application does about the failure of one send, which it may arrange before or after that failure. An
 * application that only <i>sees</i> a failure may just log it. One that <i>catches</i> it has chosen to go on without
 * the record. Thread-safe.
 */
final class Attention {
    private boolean seen;
    private boolean caught;
    private Failures.@Nullable Entry unseen;
    private @Nullable List<Failures.Entry> uncaught;

    synchronized void countUntilSeen(Failures failures, QuorateException error) {
        if (!seen) {
            unseen = failures.add(error);
        }
    }

    synchronized void countUntilCaught(Failures failures, QuorateException error) {
        if (!caught) {
            if (uncaught == null) {
                uncaught = new ArrayList<>(1);
            }
            uncaught.add(failures.add(error));
        }
    }

    synchronized void onSeen() {
        seen = true;
        if (unseen != null) {
            unseen.removeOne();
            unseen = null;
        }
    }

    synchronized void onCaught() {
        onSeen();
        caught = true;
        if (uncaught != null) {
            uncaught.forEach(Failures.Entry::removeOne);
            uncaught = null;
        }
    }
}

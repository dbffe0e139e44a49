/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.reader;

import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Bounds the memory that all readers of a client together use ahead of their callers: responses that wait to be polled,
 * and data that the connections accept in advance. Loop only.
 *
 * <p>A node may send as much as the window of a {@link SoleRead} before the reader asks for it. The first few of these
 * get a wide window, which distant clusters need. With many readers, the others get a narrow one.
 */
public final class ReadMemory {
    /** A reader that waits for room. */
    interface Waiting {
        void onRoom();
    }

    static final int WIDE_WINDOW_BYTES = 4 << 20;
    static final int MEDIUM_WINDOW_BYTES = 1 << 20;
    static final int NARROW_WINDOW_BYTES = 64 << 10;

    /** The limit for responses, and the limit for windows: half of the memory each. */
    private final long limit;

    private final Set<Waiting> waiting = new LinkedHashSet<>();
    private long used;
    private long held;
    private long wideWindows;
    private long mediumWindows;

    public ReadMemory(long bytes) {
        this.limit = bytes / 2;
    }

    /** Memory of responses that are held or were requested. */
    long used() {
        return used;
    }

    /** Memory of responses that have arrived, and of batches that are unpacked. */
    long held() {
        return held;
    }

    /** @param bytes the difference, which is also to be passed to {@link #change} */
    void hold(long bytes) {
        held += bytes;
    }

    /** Whether there is room for a response that has arrived. It may take the memory that no window needs. */
    boolean canHold(long bytes) {
        // While there is room for a request, a dropped response would be fetched and dropped without end.
        return held + ReadStream.RESPONSE_BYTES <= limit
                || held + bytes + wideWindows * WIDE_WINDOW_BYTES + mediumWindows * MEDIUM_WINDOW_BYTES <= 2 * limit;
    }

    boolean admits(long bytes) {
        return used + bytes <= limit;
    }

    /**
     * Changes the used memory. If it shrinks, waiting readers are told.
     *
     * @param bytes the difference
     */
    void change(long bytes) {
        used += bytes;
        while (bytes < 0 && used < limit && !waiting.isEmpty()) {
            Waiting next = waiting.iterator().next();
            waiting.remove(next);
            next.onRoom();
            if (waiting.contains(next)) {
                // There is not enough room yet.
                return;
            }
        }
    }

    /** The reader is told once when there is room again. */
    void await(Waiting user) {
        waiting.add(user);
    }

    void forget(Waiting user) {
        waiting.remove(user);
    }

    /** Takes the window for a new read. It is to be returned when the read ends. */
    int takeWindow() {
        if ((wideWindows + 1) * WIDE_WINDOW_BYTES <= limit / 2) {
            wideWindows++;
            return WIDE_WINDOW_BYTES;
        }
        if ((mediumWindows + 1) * MEDIUM_WINDOW_BYTES <= limit / 4) {
            mediumWindows++;
            return MEDIUM_WINDOW_BYTES;
        }
        return NARROW_WINDOW_BYTES;
    }

    void giveBackWindow(int bytes) {
        if (bytes == WIDE_WINDOW_BYTES) {
            wideWindows--;
        } else if (bytes == MEDIUM_WINDOW_BYTES) {
            mediumWindows--;
        }
    }
}

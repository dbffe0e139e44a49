/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.time;

import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * The only clock and the only queue of a simulation: events run one at a time, in order of (time, sequence), on the
 * calling thread. Nothing happens between two events.
 */
public final class VirtualTime {
    /** A scheduled event, which can be cancelled. */
    public static final class Event implements Comparable<Event> {
        private final long timeNanos;
        private final long sequence;
        private final String label;
        private @Nullable Runnable action;

        private Event(long timeNanos, long sequence, String label, Runnable action) {
            this.timeNanos = timeNanos;
            this.sequence = sequence;
            this.label = label;
            this.action = action;
        }

        public void cancel() {
            action = null;
        }

        @Override
        public int compareTo(Event other) {
            return timeNanos != other.timeNanos
                    ? Long.compare(timeNanos, other.timeNanos)
                    : Long.compare(sequence, other.sequence);
        }
    }

    private final PriorityQueue<Event> events = new PriorityQueue<>();
    private final TraceHash trace;
    private long nowNanos;
    private long lastSequence;

    public VirtualTime(TraceHash trace) {
        this.trace = trace;
    }

    /** The time since the start of the simulation. */
    public long nowNanos() {
        return nowNanos;
    }

    public long nowMillis() {
        return nowNanos / 1_000_000;
    }

    /**
     * @param delayNanos 0 or more; events of the same time run in the order in which they were scheduled
     * @param label      the kind of event; becomes part of the trace
     */
    public Event schedule(long delayNanos, String label, Runnable action) {
        Event event = new Event(nowNanos + Math.max(0, delayNanos), ++lastSequence, label, action);
        events.add(event);
        return event;
    }

    /** Runs the next event; false if there is none. */
    public boolean runNext() {
        for (Event event = events.poll(); event != null; event = events.poll()) {
            if (event.action != null) {
                nowNanos = event.timeNanos;
                trace.fold(event.timeNanos);
                trace.fold(event.label);
                event.action.run();
                return true;
            }
        }
        return false;
    }

    /** Whether an event is scheduled at or before the given time. */
    public boolean hasEventUntil(long timeNanos) {
        while (!events.isEmpty() && events.element().action == null) {
            events.remove();
        }
        return !events.isEmpty() && events.element().timeNanos <= timeNanos;
    }

    /** Advances the time without running events. */
    public void advanceTo(long timeNanos) {
        nowNanos = Math.max(nowNanos, timeNanos);
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/** The events of all workers of a queue, and their checker. The workers append to one file, which orders the events without a clock. */
record JobHistory(List<Event> events) {
    enum Kind {
        /** All later jobs of this worker are locked after this event. */
        ASKS,
        GETS,
        /** The worker keeps its job until the test lets it go on. */
        HOLDS,
        /** The worker is about to send its acceptance. */
        ACCEPTS,
        /** The cluster has confirmed the acceptance. */
        CONFIRMED
    }

    record Event(int worker, Kind kind, int job, int delivery) {
        static Event parse(String line) {
            String[] words = line.split(" ", -1);
            return new Event(
                    Integer.parseInt(words[0]),
                    Kind.valueOf(words[1]),
                    Integer.parseInt(words[2]),
                    Integer.parseInt(words[3]));
        }

        String line() {
            return worker + " " + kind + " " + job + " " + delivery + "\n";
        }
    }

    static JobHistory read(Path file) {
        try {
            String text = Files.readString(file);
            return new JobHistory(text.substring(0, text.lastIndexOf('\n') + 1)
                    .lines()
                    .map(Event::parse)
                    .toList());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    List<Event> since(int index, Kind kind) {
        return events.stream().skip(index).filter(event -> event.kind() == kind).toList();
    }

    /**
     * Checks the history of a queue that has finished the jobs below {@code jobs}.
     *
     * <p>A slow worker may see an old delivery late. So a delivery follows a confirmed acceptance only if its worker asked
     * after the confirmation, or if its count is higher than any that was seen before.
     */
    List<String> violations(int jobs, Set<Integer> deadLetters) {
        List<String> violations = new ArrayList<>();
        Set<Integer> finished = new HashSet<>(deadLetters);
        Map<Integer, Integer> askedAt = new HashMap<>();
        Map<Integer, Integer> confirmedAt = new HashMap<>();
        Map<Integer, Integer> highestDelivery = new HashMap<>();
        for (int at = 0; at < events.size(); at++) {
            Event event = events.get(at);
            switch (event.kind()) {
                case ASKS -> askedAt.put(event.worker(), at);
                case GETS -> {
                    Integer confirmed = confirmedAt.get(event.job());
                    if (confirmed == null) {
                        highestDelivery.merge(event.job(), event.delivery(), Math::max);
                    } else if (askedAt.getOrDefault(event.worker(), -1) > confirmed
                            || event.delivery() > highestDelivery.get(event.job())) {
                        violations.add("job " + event.job() + " came again after its acceptance was confirmed");
                    }
                }
                case HOLDS -> {}
                case ACCEPTS -> finished.add(event.job());
                case CONFIRMED -> confirmedAt.putIfAbsent(event.job(), at);
            }
        }
        IntStream.range(0, jobs)
                .filter(job -> !finished.contains(job))
                .forEach(job -> violations.add("job " + job + " is neither accepted nor a dead letter"));
        return violations;
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.link;

import io.quorate.cli.base.Confirmation;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.TextBytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The result of a {@link Verification}. It counts all findings, and keeps the first of each kind. */
final class Findings {
    private static final int MAX_KEPT = 50;

    /** The findings of one kind. */
    static final class Sentences {
        private final String label;
        private final List<String> first = new ArrayList<>();
        private long count;

        Sentences(String label) {
            this.label = label;
        }

        void add(String sentence) {
            count++;
            if (first.size() < MAX_KEPT) {
                first.add(sentence);
            }
        }

        /** Counts a finding that is like one which is named. */
        void addUnnamed() {
            count++;
        }

        long count() {
            return count;
        }

        List<String> lines() {
            List<String> lines = new ArrayList<>();
            first.forEach(sentence -> lines.add(label + ": " + TextBytes.escaped(sentence)));
            if (count > first.size()) {
                lines.add(label + ": and " + (count - first.size()) + " more");
            }
            return lines;
        }

        Map<String, Object> json() {
            return Json.object("count", count, "first", first);
        }
    }

    final Sentences differences = new Sentences("difference");
    final Sentences notCompared = new Sentences("not compared");
    final Sentences notes = new Sentences("note");

    long topics;
    long partitions;
    long records;
    long groups;

    int exitCode() {
        if (differences.count() > 0) {
            return ExitCode.UNHEALTHY;
        }
        return notCompared.count() > 0 ? ExitCode.UNAVAILABLE : ExitCode.OK;
    }

    private String verdict() {
        return switch (exitCode()) {
            case ExitCode.OK -> "equal";
            case ExitCode.UNHEALTHY -> "different";
            default -> "incomplete";
        };
    }

    List<String> lines() {
        List<String> lines = new ArrayList<>();
        Stream.of(notes, notCompared, differences).forEach(kind -> lines.addAll(kind.lines()));
        lines.add(verdict() + ": compared " + Confirmation.count(records, "record") + " in "
                + Confirmation.count(partitions, "partition") + " of " + Confirmation.count(topics, "topic")
                + ", and the offsets of " + Confirmation.count(groups, "group"));
        return lines;
    }

    Map<String, Object> json() {
        return Json.object(
                "result",
                verdict(),
                "topics",
                topics,
                "partitions",
                partitions,
                "records",
                records,
                "groups",
                groups,
                "differences",
                differences.json(),
                "notCompared",
                notCompared.json(),
                "notes",
                notes.json());
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.mutant;

import io.quorate.sim.scenario.Trait;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A deliberate bug, written as edits of the production sources. Each mutant has its own file:
 *
 * <pre>
 *   title   a vote leaves before it is on disk
 *   breaks  VOTE_DURABLE_BEFORE_SENT             one of these invariants must fail; omitted for a harmless control
 *   by      core                                 the {@link Harness}; default: the whole cluster
 *   plot    STRANDED_LEADER                      the plot of all runs; without it and traits, each seed decides
 *   traits  SMALL FAST                           the hunt skips the seeds that lack a {@link Trait}
 *   note    such a log may be repaired first     a comment
 *   needs   snapshots                            instead of edits: a feature that the code lacks
 *   in      raft/src/main/java/io/quorate/raft/Voting.java
 *   find
 *   ...                                          must occur exactly once; white space counts as one blank
 *   replace
 *   ...
 *   end                                          more edits may follow
 * </pre>
 *
 * @param id     the file's name; it starts with M for the catalogue, E for extra mutants, L for those of links, and C for controls
 * @param title  describes the bug
 * @param breaks the names of the invariants that may find it
 * @param by     the harness that must find it
 * @param plot   the plot of all runs; may be empty
 * @param traits the names of the traits that its seeds must have
 * @param needs  a missing feature; empty if the mutant can be applied
 * @param edits  the changes to the sources
 */
record Mutant(
        String id,
        String title,
        List<String> breaks,
        Harness by,
        String plot,
        List<String> traits,
        String needs,
        List<Edit> edits) {
    static final Path DIRECTORY = Path.of("src", "test", "resources", "mutants");

    /** Sorts the catalogue first, then the extra mutants, those of links, and the controls. */
    private static final Comparator<Mutant> BY_KIND = Comparator.comparing(
                    (Mutant mutant) -> "MELC".indexOf(mutant.id().charAt(0)))
            .thenComparing(Mutant::id);

    /** @param source relative to the root of the repository */
    record Edit(Path source, String find, String replacement) {
        /** @throws IllegalStateException if the source does not contain the text exactly once */
        String applyTo(String text, String mutant) {
            String pattern = Arrays.stream(find.strip().split("\\s+"))
                    .map(Pattern::quote)
                    .collect(Collectors.joining("\\s+"));
            Matcher matcher = Pattern.compile(pattern).matcher(text);
            if (!matcher.find()) {
                throw new IllegalStateException(
                        mutant + " does not apply any more: " + source + " does not contain\n" + find);
            }
            int start = matcher.start();
            int end = matcher.end();
            if (matcher.find()) {
                throw new IllegalStateException(
                        mutant + " is ambiguous: " + source + " has several matches for\n" + find);
            }
            return text.substring(0, start) + replacement.strip() + text.substring(end);
        }
    }

    /** Whether this is a harmless change. If a run fails with it, the simulator has a bug. */
    boolean isControl() {
        return breaks.isEmpty();
    }

    boolean isApplicable() {
        return needs.isEmpty();
    }

    static List<Mutant> all() {
        try (Stream<Path> files = Files.list(DIRECTORY)) {
            return files.map(Mutant::read).sorted(BY_KIND).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** @throws IllegalArgumentException if there is none */
    static Mutant named(String id) {
        return all().stream()
                .filter(mutant -> mutant.id().equals(id))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(DIRECTORY + " has no mutant '" + id + "'"));
    }

    private static Mutant read(Path file) {
        String id = file.getFileName().toString().replace(".txt", "");
        List<String> lines;
        try {
            lines = Files.readAllLines(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        String title = "";
        String plot = "";
        String needs = "";
        List<String> breaks = List.of();
        List<String> traits = List.of();
        Harness by = Harness.CLUSTER;
        List<Edit> edits = new ArrayList<>();
        Path source = Path.of("");
        for (int at = 0; at < lines.size(); at++) {
            String[] words = lines.get(at).split("\\s+", 2);
            switch (words[0]) {
                case "title" -> title = words[1];
                case "needs" -> needs = words[1];
                case "breaks" -> breaks = List.of(words[1].split("\\s+"));
                case "by" -> by = Harness.valueOf(words[1].toUpperCase(Locale.ROOT));
                case "plot" -> plot = words[1];
                case "traits" -> traits = List.of(words[1].split("\\s+"));
                case "in" -> source = Path.of(words[1]);
                case "find" -> {
                    int replace = next(id, lines, at, "replace");
                    int end = next(id, lines, replace, "end");
                    edits.add(new Edit(
                            source,
                            String.join("\n", lines.subList(at + 1, replace)),
                            String.join("\n", lines.subList(replace + 1, end))));
                    at = end;
                }
                case "", "note" -> {}
                default -> throw new IllegalStateException(id + ": unknown line " + lines.get(at));
            }
        }
        return new Mutant(id, title, breaks, by, plot, traits, needs, edits);
    }

    private static int next(String id, List<String> lines, int after, String word) {
        for (int at = after + 1; at < lines.size(); at++) {
            if (lines.get(at).equals(word)) {
                return at;
            }
        }
        throw new IllegalStateException(id + ": no " + word + " after line " + (after + 1));
    }

    @Override
    public String toString() {
        return id + " (" + title + ")";
    }
}

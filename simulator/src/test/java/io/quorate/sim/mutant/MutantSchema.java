/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.mutant;

import io.quorate.sim.mutant.SourceOutline.Member;
import io.quorate.sim.mutant.SourceOutline.Span;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * One program with many mutants, of which each thread switches on one. Java then makes machine code once for all of them,
 * which takes longer than most hunts. A changed method gets this body:
 *
 * <pre>
 *   if (ActiveMutant.is("M01")) { the body in M01 } else if (ActiveMutant.is("E02")) { ... } else { the original body }
 * </pre>
 *
 * <p>A mutant that changes anything else, such as a constant, gets a program of its own.
 */
final class MutantSchema {
    private static final MutantSchema ALL = new MutantSchema(Mutant.all());

    private final Map<Path, SourceOutline> originals = new TreeMap<>();

    /** By source, and by the place in its original text. */
    private final Map<Path, NavigableMap<Integer, String>> insertions = new TreeMap<>();

    private final Set<String> ids = new TreeSet<>();
    private final ClassLoader shared;

    private MutantSchema(List<Mutant> mutants) {
        mutants.forEach(this::add);
        Map<Path, String> sources = new TreeMap<>();
        insertions.forEach((path, places) -> {
            StringBuilder text = new StringBuilder(originalOf(path).text);
            places.descendingMap().forEach(text::insert);
            sources.put(path, text.toString());
        });
        shared = new MutantClassLoader(MutantCompiler.compile("a mutant", sources));
    }

    /** Its classes have the mutant's bug while {@link ActiveMutant} names the mutant. */
    static ClassLoader loaderOf(Mutant mutant) {
        return has(mutant)
                ? ALL.shared
                : new MutantClassLoader(MutantCompiler.compile(mutant.toString(), MutantCompiler.sourcesOf(mutant)));
    }

    static boolean has(Mutant mutant) {
        return ALL.ids.contains(mutant.id());
    }

    private SourceOutline originalOf(Path source) {
        return originals.computeIfAbsent(source, path -> MutantCompiler.outline(path, MutantCompiler.read(path)));
    }

    private void add(Mutant mutant) {
        Map<Path, SourceOutline> changed = new TreeMap<>();
        MutantCompiler.sourcesOf(mutant).forEach((path, text) -> changed.put(path, MutantCompiler.outline(path, text)));
        if (changed.entrySet().stream().allMatch(each -> each.getValue().hasShapeOf(originalOf(each.getKey())))) {
            ids.add(mutant.id());
            changed.forEach((path, source) -> add(mutant.id(), path, source));
        }
    }

    private void add(String id, Path path, SourceOutline changed) {
        SourceOutline original = originalOf(path);
        NavigableMap<Integer, String> places = insertions.computeIfAbsent(path, first -> new TreeMap<>());
        original.members.forEach((signature, member) -> member.body().ifPresent(body -> {
            Span other = changed.members.get(signature).body().orElseThrow();
            if (!changed.textOf(other).equals(original.textOf(body))) {
                String branch = "if (" + ActiveMutant.class.getName() + ".is(\"" + id + "\")) " + changed.textOf(other);
                places.put(body.start(), places.getOrDefault(body.start(), "{ ") + branch + " else ");
                places.put(body.end() - 1, "}");
            }
        }));
        for (Member added : changed.addedTo(original)) {
            places.merge(original.ends.get(added.owner()), changed.textOf(added.whole()) + "\n", String::concat);
        }
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.sim;

import java.nio.file.Path;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** The files of a disk, by path. One sorted map would do, but comparing long paths is most of a simulated disk's work. */
final class NamedFiles {
    private final Map<Path, SimulatedFile> files = new LinkedHashMap<>();

    /** By directory, and by name. A directory without files has no entry. */
    private final Map<Path, SortedMap<String, Path>> paths = new LinkedHashMap<>();

    /** Null if there is none. */
    SimulatedFile get(Path path) {
        return files.get(path);
    }

    boolean has(Path path) {
        return files.containsKey(path);
    }

    void put(Path path, SimulatedFile file) {
        if (files.put(path, file) == null) {
            paths.computeIfAbsent(path.getParent(), first -> new TreeMap<>())
                    .put(path.getFileName().toString(), path);
        }
    }

    /** Does nothing if the path names another file by now. */
    void remove(Path path, SimulatedFile file) {
        if (files.remove(path, file)) {
            paths.computeIfPresent(path.getParent(), (directory, names) -> {
                names.remove(path.getFileName().toString());
                return names.isEmpty() ? null : names;
            });
        }
    }

    void replaceWith(NamedFiles other) {
        files.clear();
        paths.clear();
        other.files.forEach(this::put);
    }

    /** The names of the files that lie directly in the directory, in order. */
    Collection<String> namesIn(Path directory) {
        SortedMap<String, Path> names = paths.get(directory);
        return names == null ? List.of() : names.keySet();
    }

    /** The files in the directory and in those below it. */
    List<Path> below(Path directory) {
        return paths.entrySet().stream()
                .filter(each -> each.getKey().startsWith(directory))
                .flatMap(each -> each.getValue().values().stream())
                .toList();
    }

    Collection<SimulatedFile> all() {
        return files.values();
    }

    SortedMap<Path, SimulatedFile> sorted() {
        return new TreeMap<>(files);
    }
}

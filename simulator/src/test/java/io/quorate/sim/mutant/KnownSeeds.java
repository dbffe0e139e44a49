/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.mutant;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Remembers the seed that has last found each mutant. It is only a hint. After a change of the code the seed may be another
 * run, but it still draws the same limits and kinds of faults, so it is the best one to try first.
 */
final class KnownSeeds {
    private static final Path FILE = Mutant.DIRECTORY.resolveSibling("mutant-seeds.txt");

    private KnownSeeds() {}

    static synchronized OptionalLong of(Mutant mutant) {
        String key = mutant.id() + " ";
        return lines().stream()
                .filter(line -> line.startsWith(key))
                .mapToLong(line -> Long.parseLong(line.substring(key.length())))
                .findFirst();
    }

    static synchronized void remember(Mutant mutant, long seed) {
        String key = mutant.id() + " ";
        Stream<String> others = lines().stream().filter(line -> !line.startsWith(key));
        try {
            Files.write(
                    FILE, Stream.concat(others, Stream.of(key + seed)).sorted().toList());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<String> lines() {
        try {
            return Files.readAllLines(FILE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

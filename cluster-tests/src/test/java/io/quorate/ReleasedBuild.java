/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.live.QuorateProcess;
import io.quorate.node.feature.Feature;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The distributions of the releases, which {@code .ci/released} builds from the history of the repository. They are in
 * the user's cache.
 */
public enum ReleasedBuild {
    FIRST("744bd9c", 0),
    SECOND("1c4b6be", 1),
    THIRD("d1ac6d1", 2),
    FOURTH("c9c0f8d", 3),
    FIFTH("6a90aab", 4);

    private final String commit;
    private final int featureLevel;

    ReleasedBuild(String commit, int featureLevel) {
        this.commit = commit;
        this.featureLevel = featureLevel;
    }

    /** The highest level that this release knows. */
    public int featureLevel() {
        return featureLevel;
    }

    public boolean knows(Feature feature) {
        return featureLevel >= feature.level();
    }

    public Path directory() {
        Path directory = cache().resolve(commit);
        assertTrue(
                Files.isExecutable(directory.resolve("bin").resolve("quorate")),
                "there is no distribution in " + directory + "; .ci/released makes it, once");
        return directory;
    }

    /** The command, with the options that make the other processes of tests cheap too. */
    public List<String> launcher() {
        return List.of(
                "env",
                "QUORATE_JAVA_OPTS=" + String.join(" ", QuorateProcess.QUICK_OPTIONS)
                        // The first release's launcher lacks these thresholds, and the others' cannot be overridden.
                        + " -XX:Tier3InvocationThreshold=1000 -XX:Tier3MinInvocationThreshold=500"
                        + " -XX:Tier3CompileThreshold=10000 " + QuorateProcess.EARLY_COMPILER
                        + " -Dio.grpc.netty.shaded.io.netty.jfr.enabled=false",
                directory().resolve("bin").resolve("quorate").toString());
    }

    private static Path cache() {
        Path cache = Optional.ofNullable(System.getenv("XDG_CACHE_HOME"))
                .filter(path -> !path.isEmpty())
                .map(Path::of)
                .orElse(Path.of(System.getProperty("user.home"), ".cache"));
        return cache.resolve("quorate").resolve("released");
    }

    @Override
    public String toString() {
        return commit;
    }
}

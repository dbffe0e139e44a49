/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.container;

import com.github.dockerjava.api.exception.NotFoundException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.images.builder.ImageFromDockerfile;
import org.testcontainers.utility.DockerImageName;

/**
 * The image under test. Unless {@code QUORATE_IMAGE} names one, it is built from deploy/Dockerfile and
 * cli/target/quorate. Its base is the first that exists of {@code QUORATE_BASE_IMAGE}, the image of deploy/base-image,
 * and the default of the Dockerfile.
 */
public final class NodeImage {
    private static final String LOCAL_BASE = "quorate-base:local";
    private static final Path REPOSITORY = Path.of("..").toAbsolutePath().normalize();

    private NodeImage() {}

    /** Ends the calling test as skipped (or failed) when there is no Docker engine, or nothing to build it from. */
    public static DockerImageName require() {
        DockerEngine.require();
        String given = System.getenv("QUORATE_IMAGE");
        return DockerImageName.parse(given != null ? given : build());
    }

    private static String build() {
        Path distribution = REPOSITORY.resolve("cli/target/quorate");
        if (!Files.isDirectory(distribution.resolve("lib"))) {
            DockerEngine.giveUp("cli/target/quorate is not built: run the tests with mvn verify");
        }
        // In CI the image stays, so that a later suite finds its layers in Docker's cache.
        ImageFromDockerfile image = new ImageFromDockerfile("quorate-under-test:latest", System.getenv("CI") == null)
                .withFileFromPath("Dockerfile", REPOSITORY.resolve("deploy/Dockerfile"));
        // The Dockerfile deletes the build's archive of classes, which is larger than all other files together.
        try (Stream<Path> files = Files.walk(distribution)) {
            files.filter(file -> Files.isRegularFile(file)
                            && !file.getFileName().toString().contains(".jsa"))
                    .forEach(file ->
                            image.withFileFromPath(REPOSITORY.relativize(file).toString(), file));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        baseImage().ifPresent(base -> image.withBuildArg("BASE_IMAGE", base));
        try {
            return image.get();
        } catch (RuntimeException e) {
            DockerEngine.giveUp("the image cannot be built (no registry? deploy/base-image makes a base): " + e);
            throw e;
        }
    }

    private static Optional<String> baseImage() {
        String given = System.getenv("QUORATE_BASE_IMAGE");
        if (given != null) {
            return Optional.of(given);
        }
        try {
            DockerClientFactory.instance().client().inspectImageCmd(LOCAL_BASE).exec();
            return Optional.of(LOCAL_BASE);
        } catch (NotFoundException e) {
            return Optional.empty();
        }
    }
}

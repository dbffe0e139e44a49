/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.client.QuorateClient;
import io.quorate.logstore.LogStore;
import io.quorate.raft.RaftCore;
import io.quorate.testkit.TestCluster;
import io.quorate.wire.RecordBatch;
import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.model.AccessModifier;
import japicmp.model.JApiBehavior;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibility;
import japicmp.model.JApiCompatibilityChange;
import japicmp.model.JApiConstructor;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares the public types in the released jars with those of this build. */
@DisplayName("A Java program that was written against a release")
@Tag("releases")
class ReleasedLibrariesTest {
    /** These classes follow from the .proto files, which have a test of their own. Comparing them takes long. */
    private static final List<String> GENERATED = List.of("io/quorate/v1/", "io/quorate/internal/v1/");

    static Stream<Arguments> libraries() {
        Stream<Arguments> ofAll = Stream.of(ReleasedBuild.values())
                .flatMap(release -> Stream.of(
                        Arguments.of(release, "client", QuorateClient.class),
                        Arguments.of(release, "raft", RaftCore.class),
                        Arguments.of(release, "log-store", LogStore.class),
                        Arguments.of(release, "proto", RecordBatch.class)));
        Stream<Arguments> testKits = Stream.of(ReleasedBuild.values())
                .filter(release -> release != ReleasedBuild.FIRST)
                .map(release -> Arguments.of(release, "testkit", TestCluster.class));
        return Stream.concat(ofAll, testKits);
    }

    /** Returns the module of this build that contains the class, whether it is a jar or a directory. */
    private static JApiCmpArchive today(Class<?> any, Predicate<String> files) throws IOException {
        Path built;
        try {
            built = Path.of(
                    any.getProtectionDomain().getCodeSource().getLocation().toURI());
        } catch (URISyntaxException impossible) {
            throw new IllegalStateException(impossible);
        }
        return archiveOf(built, files);
    }

    private static JApiCmpArchive archiveOf(Path built, Predicate<String> files) throws IOException {
        if (Files.isDirectory(built)) {
            return packed(built, files);
        }
        try (FileSystem jar = FileSystems.newFileSystem(built)) {
            return packed(jar.getPath("/"), files);
        }
    }

    private static JApiCmpArchive packed(Path root, Predicate<String> files) throws IOException {
        ByteArrayOutputStream jar = new ByteArrayOutputStream();
        try (ZipOutputStream packed = new ZipOutputStream(jar);
                Stream<Path> found = Files.walk(root)) {
            packed.setLevel(Deflater.NO_COMPRESSION);
            for (Path file : found.filter(Files::isRegularFile).toList()) {
                String name = root.relativize(file).toString();
                if (files.test(name) && GENERATED.stream().noneMatch(name::startsWith)) {
                    packed.putNextEntry(new ZipEntry(name));
                    Files.copy(file, packed);
                }
            }
        }
        return new JApiCmpArchive(jar.toByteArray(), "module.jar", "any");
    }

    private static List<String> breaks(ReleasedBuild release, String module, JApiCmpArchive today) throws IOException {
        JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
        options.getIgnoreMissingClasses().setIgnoreAllMissingClasses(true);
        Predicate<JApiClass> offered = type -> !type.getFullyQualifiedName().contains(".internal.");
        Path released = release.directory().resolve("lib");
        JApiCmpArchive before = archiveOf(released.resolve("quorate-" + module + "-0.1.0-SNAPSHOT.jar"), file -> true);
        List<JApiClass> types = new JarArchiveComparator(options).compare(before, today);
        Set<String> open = types.stream()
                .filter(ReleasedLibrariesTest::isOpen)
                .map(JApiClass::getFullyQualifiedName)
                .collect(Collectors.toSet());
        return types.stream()
                .filter(offered.and(type -> canBeNamed(type.getFullyQualifiedName(), open)))
                .flatMap(ReleasedLibrariesTest::breaks)
                .sorted()
                .toList();
    }

    private static boolean isOpen(JApiClass released) {
        return released.getAccessModifier()
                .getOldModifier()
                .filter(modifier -> modifier == AccessModifier.PUBLIC || modifier == AccessModifier.PROTECTED)
                .isPresent();
    }

    /** Programs cannot name a public type inside one that is not. */
    private static boolean canBeNamed(String type, Set<String> open) {
        int enclosing = type.lastIndexOf('$');
        return open.contains(type) && (enclosing < 0 || canBeNamed(type.substring(0, enclosing), open));
    }

    private static Stream<String> breaks(JApiClass type) {
        // Programs cannot call a constructor that the release kept to its package.
        Stream<JApiConstructor> constructors = type.getConstructors().stream()
                .filter(made ->
                        made.getAccessModifier().getOldModifier().orElse(null) != AccessModifier.PACKAGE_PROTECTED);
        Stream<JApiBehavior> behaviour = Stream.concat(type.getMethods().stream(), constructors);
        return Stream.of(
                        describe(type.getFullyQualifiedName(), type),
                        behaviour.flatMap(
                                member -> describe(type.getFullyQualifiedName() + "." + member.getName(), member)),
                        type.getFields().stream()
                                .flatMap(
                                        field -> describe(type.getFullyQualifiedName() + "." + field.getName(), field)))
                .flatMap(found -> found);
    }

    private static Stream<String> describe(String what, JApiCompatibility element) {
        return element.getCompatibilityChanges().stream()
                .filter(change -> !change.isBinaryCompatible() || !change.isSourceCompatible())
                .map(JApiCompatibilityChange::getType)
                .map(type -> what + ": " + type);
    }

    @ParameterizedTest(name = "{1} of {0}")
    @MethodSource("libraries")
    @DisplayName("compiles and links against today's")
    void compatible(ReleasedBuild release, String module, Class<?> any) throws IOException {
        assertEquals(List.of(), breaks(release, module, today(any, file -> true)));
    }

    @Test
    @DisplayName("would be reported as broken if a type that it uses were removed")
    void missed() throws IOException {
        List<String> breaks = breaks(
                ReleasedBuild.FIRST,
                "client",
                today(QuorateClient.class, file -> !file.endsWith("client/LogRecord.class")));

        assertEquals(
                List.of("io.quorate.client.LogRecord: CLASS_REMOVED"),
                breaks.stream()
                        .filter(line -> line.startsWith("io.quorate.client.LogRecord:"))
                        .toList());
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;

/** Finds the programs that {@code .ci/suite} has installed in {@code cluster-tests/programs}. */
public final class Programs {
    /** Tests run in the directory of their module. */
    private static final Path DIRECTORY = Path.of("programs").toAbsolutePath();

    private static final Map<String, ClassLoader> LOADERS = new HashMap<>();

    private Programs() {}

    /** Returns a file below the directory of the programs, or one with an absolute path. It must exist. */
    public static String file(String name) {
        Path file = DIRECTORY.resolve(name);
        assertTrue(Files.exists(file), () -> file + " is missing; .ci/suite installs it");
        return file.toString();
    }

    /** The jars of a program, and the classes of these tests. So a driver finds no other library. */
    public static List<Path> classPath(String program) {
        try (Stream<Path> jars = Files.list(Path.of(file(program + "/target/dependency")))) {
            Path tests = Path.of(Programs.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
            return Stream.concat(jars.sorted(), Stream.of(tests)).toList();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        } catch (URISyntaxException failure) {
            throw new IllegalStateException(failure);
        }
    }

    /** Loads the {@link #classPath} of a program into this JVM, once for all tests. */
    static synchronized ClassLoader loader(String program) throws IOException {
        if (!LOADERS.containsKey(program)) {
            // The clients warn of each fault that a test causes.
            System.setProperty("org.slf4j.simpleLogger.defaultLogLevel", System.getProperty("kafka.log", "error"));
            List<URL> classPath = new ArrayList<>();
            for (Path entry : classPath(program)) {
                classPath.add(entry.toUri().toURL());
            }
            LOADERS.put(
                    program, new URLClassLoader(classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader()));
        }
        return LOADERS.get(program);
    }

    /** The command that runs a class with the jars of a program, in a JVM that starts quickly. */
    public static List<String> java(String program, String mainClass) {
        return java(classPath(program), mainClass);
    }

    /** Compiles a source file of a program into a directory, and returns the command that runs it. */
    public static List<String> compile(String program, String mainClass, Path classes) {
        List<Path> jars = classPath(program);
        String source = file(program + "/" + mainClass + ".java");
        ByteArrayOutputStream errors = new ByteArrayOutputStream();
        int status = ToolProvider.getSystemJavaCompiler()
                .run(null, errors, errors, "-proc:none", "-cp", joined(jars), "-d", classes.toString(), source);
        assertEquals(0, status, () -> errors.toString(UTF_8));
        return java(Stream.concat(jars.stream(), Stream.of(classes)).toList(), mainClass);
    }

    private static String joined(List<Path> classPath) {
        return classPath.stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator));
    }

    private static List<String> java(List<Path> classPath, String mainClass) {
        return jvm("-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", joined(classPath), mainClass);
    }

    /** The command for a JVM that lives for seconds, and spends most of them on loading classes. */
    public static List<String> jvm(String... arguments) {
        Stream<String> quick = Stream.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-Xms256m", // A small heap would need many collections to grow.
                "-Xmx256m",
                "-XX:+UseTransparentHugePages", // In a virtual machine, each first touch of a page is costly.
                "-XX:MetaspaceSize=256m", // Each growth would take a full collection.
                "-XX:TieredStopAtLevel=1",
                "-XX:Tier3InvocationThreshold=1000",
                "-XX:-UsePerfData",
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:ArchiveRelocationMode=0", // At a random address, Java must rewrite its archive of classes.
                "-XX:-BytecodeVerificationRemote");
        return Stream.concat(quick, Stream.of(arguments)).toList();
    }
}

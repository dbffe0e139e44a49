/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.mutant;

import io.quorate.testsupport.SourceTree;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Isolates mutated code. It loads the classes of the mutated module and of the modules above it again, and uses the mutated
 * version where there is one. All other classes come from the parent loader, and so are compiled to machine code once.
 *
 * <p>It also finds the compiled tests of the node and of the outer modules. On the class path, their extensions would apply to the simulator's tests.
 */
final class MutantClassLoader extends URLClassLoader {
    /** The modules that mutants change. Each uses only those before it. */
    private static final List<String> MODULES = List.of(
            "io.quorate.raft.",
            "io.quorate.logstore.",
            "io.quorate.node.",
            "io.quorate.sim.",
            "io.quorate.s3.",
            "io.quorate.kafka.",
            "io.quorate.cli.");

    private final Map<String, byte[]> mutated;
    private final int firstMutatedModule;

    /** @param mutated class files by binary name */
    MutantClassLoader(Map<String, byte[]> mutated) {
        super(
                Stream.concat(
                                SourceTree.modules(Path.of("..", "node")).stream(),
                                Mutant.OUTER_MODULES.stream().map(module -> Path.of("..", module)))
                        .map(MutantClassLoader::testsOf)
                        .toArray(URL[]::new),
                MutantClassLoader.class.getClassLoader());
        this.mutated = mutated;
        this.firstMutatedModule = mutated.keySet().stream()
                .mapToInt(MutantClassLoader::moduleOf)
                .min()
                .orElseThrow();
    }

    private static URL testsOf(Path module) {
        try {
            return module.resolve("target/test-classes").toUri().toURL();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The position in {@link #MODULES}; -1 for the other classes of the project. */
    private static int moduleOf(String name) {
        return IntStream.range(0, MODULES.size())
                .filter(module -> name.startsWith(MODULES.get(module)))
                .findFirst()
                .orElse(-1);
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!name.startsWith("io.quorate.")
                || moduleOf(name) < firstMutatedModule
                || name.equals(ActiveMutant.class.getName())) {
            return super.loadClass(name, resolve);
        }
        synchronized (getClassLoadingLock(name)) {
            Class<?> loaded = findLoadedClass(name);
            return loaded != null ? loaded : define(name);
        }
    }

    private Class<?> define(String name) throws ClassNotFoundException {
        byte[] bytes = mutated.get(name);
        if (bytes == null) {
            try (InputStream original = getResourceAsStream(name.replace('.', '/') + ".class")) {
                if (original == null) {
                    throw new ClassNotFoundException(name);
                }
                bytes = original.readAllBytes();
            } catch (IOException e) {
                throw new ClassNotFoundException(name, e);
            }
        }
        return defineClass(name, bytes, 0, bytes.length);
    }
}

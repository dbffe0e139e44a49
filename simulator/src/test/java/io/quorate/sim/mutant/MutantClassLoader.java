/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.mutant;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Isolates mutated code. It loads the classes of the mutated module and of the modules above it again, and uses the mutated
 * version where there is one. All other classes come from the parent loader, and so are compiled to machine code once.
 */
final class MutantClassLoader extends ClassLoader {
    /** The modules that mutants change. Each uses only those before it. */
    private static final List<String> MODULES =
            List.of("io.quorate.raft.", "io.quorate.logstore.", "io.quorate.node.", "io.quorate.sim.");

    private final Map<String, byte[]> mutated;
    private final int firstMutatedModule;

    /** @param mutated class files by binary name */
    MutantClassLoader(Map<String, byte[]> mutated) {
        super(MutantClassLoader.class.getClassLoader());
        this.mutated = mutated;
        this.firstMutatedModule = mutated.keySet().stream()
                .mapToInt(MutantClassLoader::moduleOf)
                .min()
                .orElseThrow();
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

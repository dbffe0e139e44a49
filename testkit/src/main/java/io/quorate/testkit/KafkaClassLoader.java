/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * Gives the nodes their own copy of kafka-clients, which is packed into the test kit. They need one exact version, and
 * the application under test may bring any other.
 */
final class KafkaClassLoader extends URLClassLoader {
    private static final String LIBRARY = "org.apache.kafka.";
    private static final String PROTOCOL = "io.quorate.kafka.";
    private static final KafkaClassLoader INSTANCE = new KafkaClassLoader();

    private KafkaClassLoader() {
        super(new URL[] {unpack()}, KafkaClassLoader.class.getClassLoader());
    }

    /** A server looks for Kafka's protocol with the class loader of the thread that starts it. */
    static <T> T whileStarting(Supplier<T> start) {
        Thread thread = Thread.currentThread();
        ClassLoader own = thread.getContextClassLoader();
        thread.setContextClassLoader(INSTANCE);
        try {
            return start.get();
        } finally {
            thread.setContextClassLoader(own);
        }
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!name.startsWith(LIBRARY) && !name.startsWith(PROTOCOL)) {
            return super.loadClass(name, resolve);
        }
        synchronized (getClassLoadingLock(name)) {
            Class<?> loaded = findLoadedClass(name);
            if (loaded != null) {
                return loaded;
            }
            return name.startsWith(LIBRARY) ? findClass(name) : defineAgain(name);
        }
    }

    /** A class finds others through the loader that has defined it, so the protocol must come from this one too. */
    private Class<?> defineAgain(String name) throws ClassNotFoundException {
        try (InputStream file = getParent().getResourceAsStream(name.replace('.', '/') + ".class")) {
            if (file == null) {
                throw new ClassNotFoundException(name);
            }
            byte[] bytes = file.readAllBytes();
            return defineClass(name, bytes, 0, bytes.length);
        } catch (IOException failure) {
            throw new ClassNotFoundException(name, failure);
        }
    }

    /** Java cannot load classes from a jar within a jar. */
    private static URL unpack() {
        try (InputStream packed = KafkaClassLoader.class.getResourceAsStream("kafka-clients.jar")) {
            Path directory = Files.createTempDirectory("quorate-kafka-");
            Path jar = directory.resolve("kafka-clients.jar");
            directory.toFile().deleteOnExit();
            jar.toFile().deleteOnExit();
            Files.copy(Objects.requireNonNull(packed, "the test kit was built without kafka-clients.jar"), jar);
            return jar.toUri().toURL();
        } catch (IOException failure) {
            throw new UncheckedIOException("cannot unpack kafka-clients into the temporary directory", failure);
        }
    }
}

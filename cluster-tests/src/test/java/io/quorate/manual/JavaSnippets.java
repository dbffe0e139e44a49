/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.StringWriter;
import java.lang.reflect.InvocationTargetException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/** Runs the Java blocks of a page as one program, because later blocks use the variables of earlier ones. */
final class JavaSnippets {
    private static final String BEFORE = """
            import static java.nio.charset.StandardCharsets.UTF_8;
            import io.quorate.client.*;
            import io.quorate.client.ReaderConfig.Position;
            import io.quorate.client.codec.*;
            import io.quorate.client.consumer.*;
            import io.quorate.client.flow.*;
            import io.quorate.client.queue.*;
            import io.quorate.client.security.*;
            import io.quorate.client.transaction.*;
            import io.quorate.testkit.*;
            import java.nio.file.Path;
            import java.time.*;
            import java.util.*;
            import java.util.concurrent.CompletableFuture;
            import java.util.concurrent.Flow;
            import java.util.function.Function;
            public class Guide {
                public static void run() throws Exception {
            """;

    private JavaSnippets() {}

    static void run(Path directory, List<String> blocks) throws Exception {
        Path source = Files.createTempDirectory(directory, "java").resolve("Guide.java");
        Files.writeString(source, BEFORE + String.join("", blocks) + "}}\n");
        compile(source);
        URL[] classes = {source.getParent().toUri().toURL()};
        try (URLClassLoader loader = new URLClassLoader(classes, JavaSnippets.class.getClassLoader())) {
            loader.loadClass("Guide").getMethod("run").invoke(null);
        } catch (InvocationTargetException thrown) {
            throw new AssertionError("the page's program has failed: " + thrown.getCause(), thrown.getCause());
        }
    }

    private static void compile(Path source) throws IOException {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        StringWriter errors = new StringWriter();
        try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, null)) {
            List<String> options = List.of(
                    "-proc:none",
                    "-cp",
                    System.getProperty("java.class.path"),
                    "-d",
                    source.getParent().toString());
            boolean compiled = compiler.getTask(errors, files, null, options, null, files.getJavaFileObjects(source))
                    .call();
            assertEquals("", compiled ? "" : errors.toString());
        }
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.base;

import io.quorate.wire.jni.NativeLibrary;
import io.quorate.wire.text.FileKind;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Names the directories for native code, in case Java's temporary directory cannot hold it. */
public final class NativeCode {
    private NativeCode() {}

    /** In the container image, the variable of the data directory names the only place that is sure to be writable. */
    public static void prepareForCommand(CliContext context) {
        prepare(context, context.variable("QUORATE_DATA_DIR").map(List::of).orElse(List.of()));
    }

    /** A node loads its sockets before it creates its data directory. The directory above stands in until then. */
    public static void prepareForNode(CliContext context, Path dataDirectory) {
        Path data = dataDirectory.toAbsolutePath();
        prepare(context, List.of(data.toString(), nearestExisting(data).toString()));
    }

    private static void prepare(CliContext context, List<String> data) {
        List<String> directories = new ArrayList<>();
        context.variable("TMPDIR").ifPresent(directories::add);
        directories.addAll(data);
        context.variable("HOME").ifPresent(directories::add);
        NativeLibrary.fallBackTo(directories);
    }

    private static Path nearestExisting(Path path) {
        Path parent = path.getParent();
        try {
            return parent == null || FileKind.exists(path) ? path : nearestExisting(parent);
        } catch (UncheckedIOException toldWhenOpened) {
            return path;
        }
    }
}

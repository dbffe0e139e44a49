/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.server;

import java.util.List;
import java.util.function.Consumer;

/** The threads to which the event loop hands work that blocks or takes long. Each starts with its first task. */
record Workers(
        WorkerThread flush,
        WorkerThread read,
        WorkerThread files,
        WorkerThread background,
        WorkerThread decode,
        WorkerThread login,
        WorkerThread inspect) {
    /** These threads mostly wait for the disk, so there are more of them than processors. */
    private static final int FILES_THREADS = 16;

    static Workers named(String prefix, Consumer<Throwable> onUncaught) {
        return new Workers(
                new WorkerThread(prefix + "flush", onUncaught),
                new WorkerThread(prefix + "read", onUncaught),
                new WorkerThread(prefix + "files", FILES_THREADS, onUncaught),
                new WorkerThread(prefix + "background", onUncaught),
                new WorkerThread(prefix + "decode", onUncaught),
                new WorkerThread(prefix + "login", onUncaught),
                new WorkerThread(prefix + "inspect", onUncaught));
    }

    /** In the order in which they stop. */
    List<WorkerThread> all() {
        return List.of(flush, read, files, background, decode, login, inspect);
    }
}

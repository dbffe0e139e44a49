/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.machine;

import io.quorate.sim.time.VirtualExecutor;
import io.quorate.sim.time.VirtualLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * The simulated threads of one process.
 *
 * @param others those of the archive
 */
record NodeThreads(
        VirtualLoop loop,
        VirtualExecutor flush,
        VirtualExecutor read,
        VirtualExecutor background,
        List<VirtualExecutor> others) {
    NodeThreads(VirtualLoop loop, VirtualExecutor flush, VirtualExecutor read, VirtualExecutor background) {
        this(loop, flush, read, background, new ArrayList<>());
    }

    private Stream<VirtualExecutor> executors() {
        return Stream.concat(Stream.of(flush, read, background), others.stream());
    }

    void pause() {
        loop.pause();
        executors().forEach(VirtualExecutor::pause);
    }

    void resume() {
        loop.resume();
        executors().forEach(VirtualExecutor::resume);
    }

    void kill() {
        loop.kill();
        executors().forEach(VirtualExecutor::kill);
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.machine;

import io.quorate.sim.time.VirtualExecutor;
import io.quorate.sim.time.VirtualLoop;

/** The simulated threads of one process. */
record NodeThreads(VirtualLoop loop, VirtualExecutor flush, VirtualExecutor read, VirtualExecutor background) {
    void pause() {
        loop.pause();
        flush.pause();
        read.pause();
        background.pause();
    }

    void resume() {
        loop.resume();
        flush.resume();
        read.resume();
        background.resume();
    }

    void kill() {
        loop.kill();
        flush.kill();
        read.kill();
        background.kill();
    }
}

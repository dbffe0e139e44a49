/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.peers;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

/** The processes of a cluster on this machine. */
public interface Nodes {
    /** Prepares the node's directory, and returns the command that runs the node. */
    List<String> prepare(int node, Path directory) throws IOException, InterruptedException;

    /** The nodes listen on the 13 ports above this one. */
    int basePort();

    default int count() {
        return Contender.NODES;
    }

    default String clientAddress(int node) {
        return "127.0.0.1:" + (basePort() + node);
    }

    default String peerAddress(int node) {
        return "127.0.0.1:" + (basePort() + 10 + node);
    }

    default List<String> bootstrap() {
        return IntStream.rangeClosed(1, count()).mapToObj(this::clientAddress).toList();
    }
}

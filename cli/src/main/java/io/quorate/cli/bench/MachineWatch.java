/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.bench;

import io.quorate.cli.local.DevState;
import io.quorate.client.measure.FlushProbe;
import io.quorate.client.measure.ProcessorTimes;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Watches the processor time and the disk of the nodes, if they belong to a dev cluster on this machine. */
final class MachineWatch implements AutoCloseable {
    /** @param longestFlushNanos of a file beside the nodes' data */
    record Result(Optional<ProcessorTimes.Used> cpu, OptionalLong longestFlushNanos) {}

    private final Path devDirectory;
    private final List<String> bootstrap;
    private final Consumer<String> notices;
    private ProcessorTimes begin = ProcessorTimes.now(List.of());
    private @Nullable FlushProbe probe;

    /** @param bootstrap the addresses of the run; the result is empty unless these are nodes of {@code dev} */
    MachineWatch(Path devDirectory, List<String> bootstrap, Consumer<String> notices) {
        this.devDirectory = devDirectory;
        this.bootstrap = bootstrap;
        this.notices = notices;
    }

    void start() {
        List<ProcessHandle> nodes = nodes();
        if (!nodes.isEmpty()) {
            try {
                probe = FlushProbe.start(devDirectory);
            } catch (IOException e) {
                notices.accept("the disk's own flushes are not measured: " + e);
            }
        }
        begin = ProcessorTimes.now(nodes);
    }

    Result stop() {
        return new Result(
                ProcessorTimes.now(nodes()).since(begin),
                probe == null ? OptionalLong.empty() : OptionalLong.of(probe.longestNanos()));
    }

    private List<ProcessHandle> nodes() {
        return DevState.readIfPresent(devDirectory)
                .filter(dev -> dev.clientAddresses().containsAll(bootstrap))
                .stream()
                .flatMap(dev -> dev.nodes().stream())
                .flatMap(node -> node.process().handle().stream())
                .toList();
    }

    @Override
    public void close() {
        if (probe != null) {
            probe.close();
        }
    }
}

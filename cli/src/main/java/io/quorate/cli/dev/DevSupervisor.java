/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.dev;

import static java.util.Objects.requireNonNull;

import io.quorate.cli.base.CliException;
import io.quorate.cli.local.DevKeys;
import io.quorate.cli.local.DevState;
import io.quorate.cli.local.ProcessRef;
import io.quorate.client.ClientConfig;
import io.quorate.wire.text.FileKind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Owns the processes of a dev cluster. It starts them, reports when one ends, restarts one when another command asks
 * for it with a file, and stops them all. Other commands learn about the cluster from its state file.
 *
 * <p>Thread-safe: the shutdown hook of the JVM stops the processes that the main thread watches.
 */
final class DevSupervisor {
    private static final long WATCH_MILLIS = 50;
    private static final long GRACE_MILLIS = 2_000;

    private final DevDirectory directory;
    private final DevPlan plan;
    private final Map<Integer, NodeProcess> nodes;
    private final Consumer<String> notices;
    private final Map<Integer, Process> running = new TreeMap<>();
    private volatile DevState state;
    private boolean stopping;

    /** @param notices receives a sentence for the user when something happens to a node */
    DevSupervisor(DevDirectory directory, DevPlan plan, List<NodeProcess> nodes, Consumer<String> notices) {
        this.directory = directory;
        this.plan = plan;
        this.nodes = new TreeMap<>();
        nodes.forEach(node -> this.nodes.put(node.id(), node));
        this.notices = notices;
        List<DevState.Node> stopped = plan.members().stream()
                .map(member ->
                        new DevState.Node(member.id(), member.clientAddress(), member.peerAddress(), ProcessRef.NONE))
                .toList();
        state = new DevState(plan.clusterId(), ProcessRef.of(ProcessHandle.current()), stopped, plan.keys());
    }

    synchronized void startAll() {
        directory.noteIsolated(0);
        for (NodeProcess node : nodes.values()) {
            discardRequest(node.id());
            start(node);
        }
        state.write(directory.root());
    }

    synchronized boolean isStopping() {
        return stopping;
    }

    /** Does not wait for a restart that is under way. */
    DevState state() {
        return state;
    }

    /** The configuration of node 1. The others differ only in their addresses and files. */
    Path configFile() {
        return requireNonNull(nodes.get(1)).configFile();
    }

    List<String> clientAddresses() {
        return plan.members().stream().map(DevPlan.Member::clientAddress).toList();
    }

    Optional<DevKeys> keys() {
        return plan.keys();
    }

    ClientConfig clientConfig() {
        return DevTls.asAdmin(keys(), clientAddresses());
    }

    List<String> kafkaAddresses() {
        return plan.members().stream()
                .map(member -> plan.kafkaAddress(member.id()))
                .toList();
    }

    List<String> httpAddresses() {
        return plan.members().stream()
                .map(member -> plan.httpAddress(member.id()))
                .toList();
    }

    List<Integer> clientPorts() {
        return plan.members().stream().map(DevPlan.Member::clientPort).toList();
    }

    synchronized boolean runs(int node) {
        return running.containsKey(node);
    }

    /** The process id of a node that this supervisor {@link #runs}. */
    synchronized long pid(int node) {
        return requireNonNull(running.get(node)).pid();
    }

    /** @throws CliException if a node has ended; the message has its last output */
    synchronized void checkAllAlive() {
        if (stopping) {
            return;
        }
        running.forEach((id, process) -> {
            if (!process.isAlive()) {
                NodeProcess node = requireNonNull(nodes.get(id));
                throw CliException.failed(
                        "NODE_FAILED",
                        "node " + id + " ended with exit code " + process.exitValue() + ": "
                                + String.join(" · ", node.lastLines(3)),
                        "its log is " + node.log());
            }
        });
    }

    /** Watches until {@link #stopAll} was called. */
    void watch() throws InterruptedException {
        Map<Integer, Process> known = new TreeMap<>();
        synchronized (this) {
            known.putAll(running);
        }
        while (watchOnce(known)) {
            Thread.sleep(WATCH_MILLIS);
        }
    }

    /** @param known the processes that were running at the last check; updated */
    @SuppressWarnings("ReferenceEquality") // A restart may have replaced the process.
    private synchronized boolean watchOnce(Map<Integer, Process> known) {
        if (stopping) {
            return false;
        }
        for (NodeProcess node : nodes.values()) {
            int id = node.id();
            Process process = requireNonNull(running.get(id));
            if (known.get(id) == process && !process.isAlive()) {
                known.remove(id);
                notices.accept("node " + id + " is dead (exit code " + process.exitValue() + "); quorate dev restart "
                        + id + " brings it back");
            }
            if (FileKind.exists(directory.restartRequest(id))) {
                stop(List.of(process));
                start(node);
                state.write(directory.root());
                discardRequest(id);
                known.put(id, running.get(id));
                notices.accept("node " + id + " started again (pid " + pid(id) + ")");
            }
        }
        return true;
    }

    /** Stops every node, and deletes the state file. Nodes that take longer than 2 s are killed. */
    synchronized void stopAll() {
        stopping = true;
        stop(running.values());
        DevState.delete(directory.root());
    }

    private synchronized void start(NodeProcess node) {
        Process process = node.start();
        running.put(node.id(), process);
        DevState.Node described = state.node(node.id()).orElseThrow();
        state = state.with(described.with(ProcessRef.of(process.toHandle())));
    }

    private static void stop(Iterable<Process> processes) {
        List<Process> alive = new ArrayList<>();
        for (Process process : processes) {
            if (process.isAlive()) {
                alive.add(process);
                process.destroy();
            }
        }
        try {
            // A paused process ignores SIGTERM until it is resumed.
            Signals.resume(alive.stream()
                    .map(process -> ProcessRef.of(process.toHandle()))
                    .filter(ProcessRef::isPaused)
                    .map(ProcessRef::pid)
                    .toList());
        } catch (CliException e) {
            // The process has ended meanwhile, or is killed below.
        }
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(GRACE_MILLIS);
        for (Process process : alive) {
            try {
                if (!process.waitFor(deadline - System.nanoTime(), TimeUnit.NANOSECONDS)) {
                    process.destroyForcibly().waitFor(GRACE_MILLIS, TimeUnit.MILLISECONDS);
                }
            } catch (InterruptedException e) {
                process.destroyForcibly();
                Thread.currentThread().interrupt();
            }
        }
    }

    private void discardRequest(int node) {
        try {
            Files.deleteIfExists(directory.restartRequest(node));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.scenario;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * One fault with all its arguments. It leaves nothing to chance, so that a script can repeat it. As text:
 *
 * <pre>
 *   1234567890 CRASH node=2 down=300 recovery=-1
 * </pre>
 *
 * @param atNanos the virtual time of the fault
 * @param kind    the kind of fault, which also names the arguments
 */
public record Fault(long atNanos, Kind kind, List<Long> arguments) {
    /**
     * The kinds of faults and the names of their arguments. Times are in ms, and flags are 0 or 1.
     *
     * <p>{@code for} is the duration of the fault, and {@code down} the time until the node restarts. The node loses
     * power again {@code recovery} disk operations after the restart; -1 means never. {@code operator} is the time
     * until the operator reacts. {@code where} is the seed that picks a place on the disk or in a frame. {@code within} is the time
     * after which commits must resume; 0 requires nothing.
     */
    public enum Kind {
        /** A process ends between two events. */
        CRASH("node", "down", "recovery"),
        /** A machine loses power in the middle of its disk's work, after {@code operations} more disk operations. */
        DISK_CRASH("node", "operations", "down", "recovery"),
        /** A machine loses power as soon as the group's snapshot that ends at {@code index} is durable. */
        SNAPSHOT_CRASH("node", "group", "index", "down", "recovery"),
        /** An operator stops a node. */
        STOP("node", "down", "recovery"),
        PAUSE("node", "for"),
        /** Each turn of a node's loop takes up to {@code by} ms, as beside a neighbour that takes the processors. */
        SLOW_LOOP("node", "by", "where", "for"),
        /**
         * Links are cut: bit 8 × from + to stands for one direction. With {@code noticed}, both ends notice at once.
         */
        CUT("links", "noticed", "for"),
        RESET("node", "peer"),
        /**
         * A node is cut off from all others, and each partition that it leads gets {@code batches} batches at once.
         * After {@code then} ms, the leaders on the other nodes get {@code others} batches.
         */
        STRAND("node", "batches", "then", "others", "for"),
        /** All connections of a node break and come back. */
        RESET_ALL("node"),
        /** Messages from the node to the peer take {@code by} ms longer. */
        SLOW_LINK("node", "peer", "by", "for"),
        /** A bit flips in the next frame from the node to the peer. */
        FLIP("node", "peer", "where"),
        /** Messages larger than {@code bytes} are lost between a node and all others. */
        NARROW("node", "bytes", "for", "within"),
        /**
         * A node gets no news of one group. Its messages of that group are lost both ways, and so are the statuses of
         * its peers. Only one old message of each peer arrives again and again, so a leader believes that it still leads.
         * Its peers hear that it has resigned.
         */
        ECHO("node", "group", "for"),
        /** Each call of the bucket fails, on all nodes. */
        NO_BUCKET("for"),
        /** A disk does not answer. Node 0 means all disks, as on shared storage. */
        HANG("node", "for"),
        /** Each flush of every disk takes {@code by} ms longer. */
        SLOW_DISKS("by", "for", "within"),
        /** A disk fills up until only {@code mebibytes} are free. Node 0 means all disks. */
        FILL("node", "mebibytes", "for"),
        /**
         * A bit flips in a log of the node. With {@code sector}, a sector of a sealed segment becomes zeros instead.
         */
        ROT("node", "where", "sector"),
        /** A bit flips in a file of a replica's base. Unless {@code down} is -1, its process ends first. */
        ROT_BASE("node", "group", "where", "down"),
        /**
         * One record rots on a majority of its replicas, or on {@code all}. The operator then tries to accept the loss.
         */
        ROT_RECORD("where", "all", "operator"),
        /** Every force fails, or only the next one with {@code once}. The operator then kills the process. */
        FORCE_FAILS("node", "once", "operator", "down"),
        /** A machine restarts with an empty disk. The operator then readmits it. */
        LOSE_DISK("node", "down", "operator"),
        /** Two machines restart with each other's disk. The operator then swaps the disks back. */
        SWAP_DISKS("node", "peer", "down", "operator"),
        /**
         * A node is killed, or {@code stopped} cleanly. Its disk is then backed up block by block, or {@code copied}
         * file by file.
         */
        BACK_UP("node", "stopped", "copied", "down"),
        /** A machine restarts from its last backup. The operator reacts after the node has reported that. */
        RESTORE("node", "down", "operator"),
        /** Like {@link #RESTORE}, but with the node's directory from an earlier cluster of the same name. */
        EARLIER_CLUSTER("node", "down", "operator"),
        /** The founders of a grown cluster restart on empty disks. The operator reacts after each has reported that. */
        FOUND_AGAIN("down", "operator"),
        /** The leader of each partition gets {@code batches} batches at once. */
        WRITE("batches"),
        /** A node's wall clock jumps {@code by} ms forwards, or backwards if the value is negative. */
        SET_CLOCK("node", "by"),
        /**
         * A node's clock runs at {@code permille} of the true rate. Only scripts use this, because it breaks leases.
         */
        CLOCK_RATE("node", "permille");

        private final List<String> names;

        Kind(String... names) {
            this.names = List.of(names);
        }
    }

    public Fault {
        arguments = List.copyOf(arguments);
    }

    public static Fault of(long atNanos, Kind kind, long... arguments) {
        List<Long> boxed = new ArrayList<>();
        for (long argument : arguments) {
            boxed.add(argument);
        }
        return new Fault(atNanos, kind, boxed);
    }

    public int intOf(String name) {
        return Math.toIntExact(longOf(name));
    }

    public long longOf(String name) {
        return arguments.get(kind.names.indexOf(name));
    }

    /** The ids of the affected nodes; 0 stands for all. */
    public IntStream nodes() {
        return Stream.of("node", "peer").filter(kind.names::contains).mapToInt(this::intOf);
    }

    static Fault parse(String line) {
        String[] words = line.trim().split("\\s+");
        List<Long> arguments = new ArrayList<>();
        for (int i = 2; i < words.length; i++) {
            arguments.add(Long.decode(words[i].substring(words[i].indexOf('=') + 1)));
        }
        return new Fault(Long.parseLong(words[0]), Kind.valueOf(words[1]), arguments);
    }

    /** The line that {@link #parse} reads. */
    @Override
    public String toString() {
        StringBuilder line = new StringBuilder(String.format(Locale.ROOT, "%d %s", atNanos, kind));
        for (int i = 0; i < arguments.size(); i++) {
            line.append(' ').append(kind.names.get(i)).append('=').append(arguments.get(i));
        }
        return line.toString();
    }
}

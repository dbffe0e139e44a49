/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.peers;

import io.quorate.client.measure.Source;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A replicated log to measure: nodes on this machine, and partitions with a replica on each. */
public interface Contender extends Nodes {
    /** Three, unless {@code tools/compare} asks for one. */
    int NODES = Integer.getInteger("nodes", 3);

    int FIRST_BASE_PORT = 7800;

    /** A node that has just started may get its leaderships back slowly. */
    Duration PATIENCE = Duration.ofMinutes(3);

    /** Between two questions for the leaders. More of them would disturb the records that are measured meanwhile. */
    Duration LEADER_POLL = Duration.ofMillis(250);

    /** Appends records with the log's own client, which batches and retries as it likes. */
    interface Writer {
        /** Calls {@code done} once: with null after the acknowledgement, or with the failure. */
        void append(byte[] record, Consumer<@Nullable Exception> done);
    }

    /** A client of the running cluster that writes to one topic. */
    interface Client extends Writer, AutoCloseable {
        /** Returns the node that leads the first partition, from 1. */
        int leader() throws ExecutionException, InterruptedException;

        /**
         * Opens a reader of the topic, with connections of its own.
         *
         * @param follows  whether it follows the log from its end, or reads it from its start again and again
         * @param discards whether it leaves out the checksums and the copies of the records
         */
        Source reader(boolean follows, boolean discards);

        /** Opens the only member of a new group, with connections of its own. It gets the records that are written from now on. */
        Source member(Consumer<byte[]> onRecord);

        /** Waits until all nodes are up, and each partition has its preferred leader. */
        void awaitPreferredLeaders() throws ExecutionException, InterruptedException;

        /** The sum over all partitions of the number that grows with each election. Kafka calls it the leader epoch. */
        long generations() throws ExecutionException, InterruptedException;

        void deleteTopic() throws ExecutionException, InterruptedException;

        @Override
        void close();
    }

    /** Waits for the nodes, creates a topic and connects to it. With several partitions, each record gets another key. */
    Client connect(String topic, int partitions) throws ExecutionException, InterruptedException;

    /** Whether a setting belongs into the environment of the nodes, as {@code JAVA_HOME=...} does. */
    static boolean isVariable(String setting) {
        return Character.isUpperCase(setting.charAt(0));
    }

    interface Condition {
        boolean holds() throws ExecutionException, InterruptedException;
    }

    static void await(String what, Duration pause, Condition condition)
            throws ExecutionException, InterruptedException {
        long deadline = System.nanoTime() + PATIENCE.toNanos();
        while (!condition.holds()) {
            if (System.nanoTime() - deadline > 0) {
                throw new IllegalStateException("waited for " + what + " for " + PATIENCE);
            }
            TimeUnit.NANOSECONDS.sleep(pause.toNanos());
        }
    }

    static byte[] key(long number) {
        return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
    }

    /** Returns all nodes as {@code ID@ADDRESS}, separated by commas. */
    default String peers() {
        return IntStream.rangeClosed(1, count())
                .mapToObj(node -> node + "@" + peerAddress(node))
                .collect(Collectors.joining(","));
    }
}

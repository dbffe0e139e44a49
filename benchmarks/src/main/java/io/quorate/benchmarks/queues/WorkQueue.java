/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.queues;

import io.quorate.benchmarks.peers.Contender;
import java.time.Duration;

/** A new queue to measure, on a topic of its own with one partition. */
interface WorkQueue extends Contender.Writer {
    /** How long a worker waits for records in one call. */
    Duration WAIT = Duration.ofMillis(200);

    /** Has a connection of its own. The cluster confirms each acceptance. */
    interface Worker {
        /** Accepts the records of the call before, and takes the next ones. Returns their number. */
        int next() throws Exception;

        /** Only accepts the records of the call before. */
        void accept() throws Exception;
    }

    /** The worker ends with the queue. */
    Worker worker(int recordsPerCall) throws Exception;

    /** The committed entries of the partition's log so far; 0 if the log does not tell. */
    default long commits() throws Exception {
        return 0;
    }

    void delete() throws Exception;
}

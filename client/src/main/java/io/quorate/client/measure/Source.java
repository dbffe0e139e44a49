/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.measure;

import io.quorate.client.ClientConfig;
import java.util.Set;

/**
 * One reader of a benchmark, with connections of its own. It either follows the log from its end, or reads it from its
 * start again and again. To be used by one thread at a time.
 */
public interface Source extends AutoCloseable {
    /** Waits a while for records, and returns how many have arrived. An interrupt ends the wait. */
    long poll() throws InterruptedException;

    @Override
    void close();

    /** Verifies and decodes every record, as an application's reader does. */
    static Source decoding(ClientConfig config, String topic, Set<Integer> partitions, boolean follows) {
        return new DecodingSource(config, topic, partitions, follows);
    }

    /** Reads only the headers of the batches, and so leaves the processors to the nodes. */
    static Source discarding(ClientConfig config, String topic, int partition, boolean follows) {
        return new DiscardingSource(config, topic, partition, follows);
    }
}

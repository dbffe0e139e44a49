/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.net;

import io.quorate.client.ClientMetrics;
import io.quorate.client.QuorateException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Calls the application's metrics, and keeps their exceptions away from the client. Thread-safe. */
public final class GuardedMetrics implements ClientMetrics {
    private static final Logger LOG = LoggerFactory.getLogger(GuardedMetrics.class);

    private final ClientMetrics metrics;
    private volatile boolean warned;

    public GuardedMetrics(ClientMetrics metrics) {
        this.metrics = metrics;
    }

    @Override
    public void onAppended(String topic, int partition, int records, long bytes, long sentBytes, long latencyNanos) {
        guard(() -> metrics.onAppended(topic, partition, records, bytes, sentBytes, latencyNanos));
    }

    @Override
    public void onAppendFailed(String topic, int records, QuorateException error) {
        guard(() -> metrics.onAppendFailed(topic, records, error));
    }

    @Override
    public void onAppendRetried(String topic, int partition, int records) {
        guard(() -> metrics.onAppendRetried(topic, partition, records));
    }

    @Override
    public void onBufferWait(String topic, long waitedNanos) {
        guard(() -> metrics.onBufferWait(topic, waitedNanos));
    }

    @Override
    public void onRead(String topic, int partition, int records, long bytes, long lagRecords) {
        guard(() -> metrics.onRead(topic, partition, records, bytes, lagRecords));
    }

    @Override
    public void onRequest(String method, String address, String result, long latencyNanos) {
        guard(() -> metrics.onRequest(method, address, result, latencyNanos));
    }

    private void guard(Runnable call) {
        try {
            call.run();
        } catch (RuntimeException | Error e) {
            if (!warned) {
                warned = true;
                LOG.warn("the application's ClientMetrics has thrown an exception; further ones are not logged", e);
            }
        }
    }
}

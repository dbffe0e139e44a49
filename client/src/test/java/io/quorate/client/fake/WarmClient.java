/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.fake;

import io.quorate.client.ClientConfig;
import io.quorate.client.QuorateClient;
import java.time.Duration;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Makes the JVM's first call before any test with sockets. It loads gRPC, which on a busy machine takes longer than a request may. */
public final class WarmClient implements BeforeAllCallback {
    private static final Duration HANG = Duration.ofMinutes(5);
    private static final Duration PAUSE = Duration.ofMillis(50);

    private boolean isWarm;

    @Override
    public synchronized void beforeAll(ExtensionContext context) {
        if (isWarm || !context.getTags().contains("sockets")) {
            return;
        }
        try (FakeCluster cluster = new FakeCluster(1, 1);
                QuorateClient client = QuorateClient.connect(
                        new ClientConfig(ClientConfig.addressesIn(cluster.uri()), HANG, PAUSE, PAUSE))) {
            client.admin().tail(FakeCluster.TOPIC, 0);
        }
        isWarm = true;
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.queue;

import io.quorate.cli.base.Confirmation;
import io.quorate.cli.cluster.ClusterProbe;
import io.quorate.cli.output.Json;
import io.quorate.client.ClientConfig;
import io.quorate.v1.ListQueueSummariesRequest;
import io.quorate.v1.ListQueueSummariesResponse;
import io.quorate.v1.QueueSummary;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Names the queues that may lose work when records of a topic are deleted. */
public record UnfinishedWork(ClientConfig config, List<String> addresses, Duration timeout) {
    /** Returns the price of a change, and one sentence for each such queue. A change without a price gets none. */
    @SuppressWarnings("MixedMutabilityReturnType")
    public List<String> addTo(Optional<String> price, String topic) {
        if (price.isEmpty()) {
            return List.of();
        }
        List<String> sentences = new ArrayList<>(List.of(price.get()));
        try (ClusterProbe probe = new ClusterProbe(config)) {
            ListQueueSummariesRequest.Builder request =
                    ListQueueSummariesRequest.newBuilder().setTopic(topic);
            Optional<ListQueueSummariesResponse> page = probe.queues(addresses, request, timeout.dividedBy(2));
            if (page.isEmpty()) {
                return List.of(price.get(), "no node has said whether a queue has unfinished records in " + topic);
            }
            for (QueueSummary queue : page.get().getQueuesList()) {
                long unfinished = QueueOutput.unfinished(queue.getCounts());
                if (unfinished > 0 || queue.getUnknownPartitions() > 0) {
                    sentences.add("queue " + Json.write(queue.getName())
                            + (queue.getUnknownPartitions() > 0
                                    ? " may have unfinished records"
                                    : " has " + Confirmation.count(unfinished, "unfinished record"))
                            + " in " + topic
                            + "; a trim or a deletion takes them, and retention only if the queue opts out");
                }
            }
        }
        return sentences;
    }
}

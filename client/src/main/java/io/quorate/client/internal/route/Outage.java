/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.route;

import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.internal.net.Failure;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The client's knowledge of why no node has served a request in time. The last refusal alone depends on the node that
 * happened to be asked, so every timeout also names the causes that hold for the whole cluster.
 *
 * @param nodes       all addresses, each with the result of its last call
 * @param answering   the number of addresses at which a node answers
 * @param fullDisks   the nodes that have said that their disk is full
 * @param unreachable the addresses that running nodes advertise, and at which this client has never reached them
 */
public record Outage(
        Optional<Failure> lastRefusal,
        String nodes,
        long answering,
        List<Integer> fullDisks,
        List<String> unreachable) {
    public String describe() {
        return lastRefusal
                        .map(refusal -> "the last answer was " + refusal + "; ")
                        .orElse("") + "nodes: " + nodesAndCauses();
    }

    /** The nodes, and then the causes. */
    public String nodesAndCauses() {
        StringBuilder text = new StringBuilder(nodes);
        if (!fullDisks.isEmpty()) {
            text.append(fullDisks.size() == 1 ? "; the disk is full on node " : "; the disks are full on the nodes ")
                    .append(joined(fullDisks, ", "));
        }
        if (!unreachable.isEmpty()) {
            text.append("; the nodes themselves tell clients to use ")
                    .append(joined(unreachable, ", "))
                    .append(": set their client.advertise to addresses that can be reached from here, or let the")
                    .append(" node at the bootstrap address forward (ClientConfig.withForwarding, or --forward)");
        }
        return text.toString();
    }

    /** The causes for programs, as docs/reference/errors.md names them. */
    public Map<String, String> metadata() {
        Map<String, String> metadata = new HashMap<>();
        metadata.put("answering_nodes", Long.toString(answering));
        if (!fullDisks.isEmpty()) {
            metadata.put("full_disks", joined(fullDisks, ","));
        }
        if (!unreachable.isEmpty()) {
            metadata.put("unreachable_addresses", joined(unreachable, ","));
        }
        return metadata;
    }

    /** The error of the request. Its reason is that of the last refusal, if there was one. */
    public QuorateException toException(String message, boolean retriable, Outcome outcome) {
        return toException(message, retriable, outcome, Map.of());
    }

    /** @param subject further metadata */
    QuorateException toException(String message, boolean retriable, Outcome outcome, Map<String, String> subject) {
        Map<String, String> metadata = metadata();
        metadata.putAll(subject);
        lastRefusal.ifPresent(refusal -> metadata.putAll(refusal.metadata()));
        String reason = lastRefusal.map(Failure::reason).orElse("UNAVAILABLE");
        return new QuorateException(reason, message, retriable, outcome, null, metadata, null);
    }

    private static String joined(List<?> items, String separator) {
        return items.stream().map(String::valueOf).collect(Collectors.joining(separator));
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.link;

import io.quorate.cli.output.Terminal;
import io.quorate.cli.output.TextBytes;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.link.LinkInfo;
import io.quorate.client.transaction.TransactionInfo;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Aborts the transactions that the fence of a reversal has caught. One that has a further record to write waits for the fence, and
 * the reversal waits for it. So neither cluster would take writes until its timeout.
 */
final class OpenTransactions {
    /** A transaction that has written all its records gets this long to commit. */
    private static final Duration GRACE = Duration.ofSeconds(1);

    private record Open(String transactionalId, Optional<Instant> began) {}

    private final QuorateClient source;
    private final String link;
    private final Terminal terminal;

    /** The age of each transaction when it was first seen behind the fence. */
    private final Map<Open, Duration> firstAges = new HashMap<>();

    OpenTransactions(QuorateClient source, String link, Terminal terminal) {
        this.source = source;
        this.link = link;
        this.terminal = terminal;
    }

    /** Does nothing before the fence. Call it again and again. */
    void abortStuck() {
        if (source.links().list().stream().noneMatch(found -> found.name().equals(link))) {
            return;
        }
        Set<String> fenced = source.links().describe(link).topics().stream()
                .filter(topic -> topic.state() == LinkInfo.State.FENCED)
                .map(LinkInfo.Topic::name)
                .collect(Collectors.toSet());
        List<TransactionInfo> unfinished =
                fenced.isEmpty() ? List.of() : source.transactions().listUnfinished();
        for (TransactionInfo transaction : unfinished) {
            if (transaction.state() == TransactionInfo.State.OPEN
                    && transaction.participants().stream().anyMatch(partition -> fenced.contains(partition.topic()))) {
                Duration firstAge = firstAges.computeIfAbsent(
                        new Open(transaction.transactionalId(), transaction.began()), first -> transaction.age());
                if (transaction.age().minus(firstAge).compareTo(GRACE) >= 0) {
                    abort(transaction.transactionalId());
                }
            }
        }
    }

    private void abort(String transactionalId) {
        try {
            source.transactions().abort(transactionalId);
            terminal.error("aborted the transaction of " + TextBytes.escaped(transactionalId)
                    + ", which was open at the source");
        } catch (QuorateException e) {
            // Otherwise it has ended meanwhile.
            if (!e.reason().equals("INVALID_TRANSACTION_STATE")) {
                throw e;
            }
        }
    }
}

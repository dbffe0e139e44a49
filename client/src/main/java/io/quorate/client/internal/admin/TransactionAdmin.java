/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.admin;

import io.quorate.client.consumer.TopicPartition;
import io.quorate.client.internal.group.Coordinators;
import io.quorate.client.internal.route.Cluster;
import io.quorate.client.transaction.TransactionInfo;
import io.quorate.client.transaction.TransactionInfo.State;
import io.quorate.client.transaction.Transactions;
import io.quorate.v1.AbortTransactionRequest;
import io.quorate.v1.DescribeTransactionRequest;
import io.quorate.v1.ListTransactionsRequest;
import io.quorate.v1.ListTransactionsResponse;
import io.quorate.v1.TransactionServiceGrpc;
import io.quorate.v1.TransactionStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** {@link Transactions} over the client's loop. Any node answers these requests. */
public final class TransactionAdmin implements Transactions {
    private final Cluster cluster;
    private final Coordinators nodes;

    public TransactionAdmin(Cluster cluster) {
        this.cluster = cluster;
        this.nodes = new Coordinators(cluster);
    }

    @Override
    public List<TransactionInfo> list() {
        return listPages(false);
    }

    @Override
    public List<TransactionInfo> listUnfinished() {
        return listPages(true);
    }

    private List<TransactionInfo> listPages(boolean unfinished) {
        List<TransactionInfo> all = new ArrayList<>();
        ListTransactionsResponse page;
        do {
            ListTransactionsRequest request = ListTransactionsRequest.newBuilder()
                    .setUnfinished(unfinished)
                    .setAfter(all.isEmpty() ? "" : all.get(all.size() - 1).transactionalId())
                    .build();
            page = cluster.loop()
                    .await(nodes.ask(
                            "", "list of transactions", TransactionServiceGrpc.getListTransactionsMethod(), request));
            page.getTransactionsList().forEach(status -> all.add(info(status)));
        } while (page.getMore());
        return List.copyOf(all);
    }

    @Override
    public TransactionInfo describe(String id) {
        DescribeTransactionRequest request =
                DescribeTransactionRequest.newBuilder().setTransactionalId(id).build();
        String what = "description of transaction '" + id + "'";
        return info(cluster.loop()
                .await(nodes.ask(id, what, TransactionServiceGrpc.getDescribeTransactionMethod(), request))
                .getTransaction());
    }

    @Override
    public TransactionInfo abort(String id) {
        AbortTransactionRequest request =
                AbortTransactionRequest.newBuilder().setTransactionalId(id).build();
        String what = "abort of transaction '" + id + "'";
        return info(cluster.loop()
                .await(nodes.change(id, what, TransactionServiceGrpc.getAbortTransactionMethod(), request))
                .getTransaction());
    }

    private static TransactionInfo info(TransactionStatus status) {
        return new TransactionInfo(
                status.getTransactionalId(),
                status.getUser(),
                status.getProducer().getId(),
                status.getProducer().getEpoch(),
                Duration.ofMillis(status.getTimeoutMs()),
                Stream.of(State.values())
                        .filter(state -> status.getState().name().equals("TRANSACTION_STATE_" + state))
                        .findFirst()
                        .orElse(State.OTHER),
                status.getEnding(),
                Optional.of(status.getBeginTimeMs())
                        .filter(millis -> millis > 0)
                        .map(Instant::ofEpochMilli),
                Duration.ofMillis(status.getAgeMs()),
                status.getParticipantsList().stream()
                        .map(each -> new TopicPartition(each.getTopic(), each.getPartition()))
                        .toList(),
                status.getCoordinatorPartition());
    }
}

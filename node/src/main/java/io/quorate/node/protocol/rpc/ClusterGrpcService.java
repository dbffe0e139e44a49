/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc;

import io.grpc.stub.StreamObserver;
import io.quorate.node.api.EventQuery;
import io.quorate.node.api.NodeApi;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.protocol.rpc.Requests.InvalidRequestException;
import io.quorate.v1.AcceptLossRequest;
import io.quorate.v1.AcceptLossResponse;
import io.quorate.v1.ChangeClusterRequest;
import io.quorate.v1.ChangeClusterResponse;
import io.quorate.v1.ClusterServiceGrpc;
import io.quorate.v1.DescribeClusterRequest;
import io.quorate.v1.DescribeClusterResponse;
import io.quorate.v1.ListEventsRequest;
import io.quorate.v1.ListEventsResponse;
import java.util.Set;
import java.util.function.Supplier;

/** Implements {@code quorate.v1.ClusterService} with a {@link NodeApi}. Event loop only. */
public final class ClusterGrpcService extends ClusterServiceGrpc.ClusterServiceImplBase {
    private final Supplier<NodeApi> api;
    private final String version;

    /** @param api is called only after a call has passed the {@link CallGate}, so the node is running */
    public ClusterGrpcService(Supplier<NodeApi> api, String version) {
        this.api = api;
        this.version = version;
    }

    @Override
    public void describeCluster(DescribeClusterRequest request, StreamObserver<DescribeClusterResponse> client) {
        NodeApi node = api.get();
        Runnable answer = () -> Answers.send(
                client,
                ViewCodec.toProto(request.hasOnlyTopic() ? node.viewOf(request.getOnlyTopic()) : node.view(), version));
        if (request.getLocal()) {
            answer.run();
        } else {
            node.whenCurrent(answer);
        }
    }

    @Override
    public void changeCluster(ChangeClusterRequest request, StreamObserver<ChangeClusterResponse> client) {
        try {
            api.get()
                    .changeCluster(
                            ChangeMessages.toChange(request),
                            result -> Answers.send(client, result, ChangeMessages::toProto));
        } catch (InvalidRequestException invalid) {
            client.onError(ErrorMapping.toStatus(invalid.refusal()));
        }
    }

    @Override
    public void acceptLoss(AcceptLossRequest request, StreamObserver<AcceptLossResponse> client) {
        try {
            TopicPartition partition =
                    Requests.partition(request.getTopic(), request.getPartition(), request.getGroupId());
            NodeApi node = api.get();
            Answers.whenKnown(
                    node,
                    partition,
                    client,
                    () -> node.acceptLoss(
                            partition,
                            Set.copyOf(request.getGoneNodeIdsList()),
                            result -> Answers.send(client, result, lost -> AcceptLossResponse.newBuilder()
                                    .setFirstOffset(lost.firstOffset())
                                    .setNextOffset(lost.nextOffset())
                                    .build())));
        } catch (InvalidRequestException invalid) {
            client.onError(ErrorMapping.toStatus(invalid.refusal()));
        }
    }

    @Override
    public void listEvents(ListEventsRequest request, StreamObserver<ListEventsResponse> client) {
        try {
            NodeApi node = api.get();
            EventQuery query = EventMessages.toQuery(request);
            Runnable answer = () -> node.events(query, result -> Answers.send(client, result, EventMessages::toProto));
            if (query.topic().isEmpty()) {
                answer.run();
            } else {
                Answers.whenKnown(
                        node,
                        new TopicPartition(query.topic(), query.partition().orElse(0)),
                        client,
                        answer);
            }
        } catch (InvalidRequestException invalid) {
            client.onError(ErrorMapping.toStatus(invalid.refusal()));
        }
    }
}

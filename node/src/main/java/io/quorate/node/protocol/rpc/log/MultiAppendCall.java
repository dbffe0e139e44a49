/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc.log;

import io.grpc.stub.ServerCallStreamObserver;
import io.quorate.node.api.Refusal;
import io.quorate.node.protocol.rpc.CallGate;
import io.quorate.node.protocol.rpc.ErrorMapping;
import io.quorate.node.protocol.rpc.Requests.InvalidRequestException;
import io.quorate.v1.AppendLaneRequest;
import io.quorate.v1.AppendLaneResponse;
import io.quorate.v1.AppendSessionResponse;
import io.quorate.v1.LaneEnd;
import io.quorate.v1.MultiAppendRequest;
import io.quorate.v1.MultiAppendResponse;
import io.quorate.v1.Watermarks;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Carries many {@link AppendSession}s as the lanes of one stream. Event loop only. */
final class MultiAppendCall
        extends LaneStream<MultiAppendRequest, MultiAppendResponse, AppendLaneResponse, MultiAppendCall.AppendLane> {
    /** The lanes that have answers for the next response. */
    private final Set<AppendLane> answered = new LinkedHashSet<>();

    MultiAppendCall(LogContext context, ServerCallStreamObserver<MultiAppendResponse> client) {
        super(context, client);
    }

    @Override
    int itemCount(MultiAppendRequest request) {
        return request.getItemsCount();
    }

    @Override
    void receive(MultiAppendRequest request) throws InvalidRequestException {
        for (AppendLaneRequest item : request.getItemsList()) {
            long number = item.getLane();
            switch (item.getActionCase()) {
                case OPEN -> openLane(number, AppendLane::new).ifPresent(lane -> lane.session.open(item.getOpen()));
                case BATCH -> lane(number).ifPresent(lane -> lane.session.append(item.getBatch()));
                case CANCEL -> cancelLane(number);
                case ACTION_NOT_SET -> throw new InvalidRequestException("action", "set `open`, `batch` or `cancel`");
            }
        }
    }

    @Override
    MultiAppendResponse responseOf(List<AppendLaneResponse> items) {
        return MultiAppendResponse.newBuilder()
                .addAllItems(items)
                .setMaxBatchVersion(context.api().maxBatchVersion())
                .build();
    }

    @Override
    AppendLaneResponse lastItem(long lane, LaneEnd end) {
        return AppendLaneResponse.newBuilder().setLane(lane).setEnd(end).build();
    }

    @Override
    void collect() {
        List<AppendLane> lanes = List.copyOf(answered);
        answered.clear();
        lanes.forEach(AppendLane::sendAnswers);
    }

    final class AppendLane implements LaneStream.Lane, AppendSession.Outlet {
        private final long number;
        private final AppendSession session = new AppendSession(context, this);
        private @Nullable Watermarks lastSent;

        private AppendLane(long number) {
            this.number = number;
        }

        @Override
        public void onAnswers() {
            answered.add(this);
            flushSoon();
        }

        @Override
        public void onFinished() {
            sendAnswers();
            endLane(number, LaneEnd.getDefaultInstance());
        }

        @Override
        public void onRefused(Refusal refusal, boolean retryable) {
            sendAnswers();
            endLane(number, ErrorMapping.toLaneEnd(refusal, retryable));
        }

        @Override
        public void beforeSignOfLife() {
            session.refuseIfDeposed();
            session.signOfLife(sign -> {
                if (!sign.getWatermarks().equals(lastSent)) {
                    lastSent = sign.getWatermarks();
                    respond(sign);
                }
            });
        }

        @Override
        public void onHalfClosed() {
            session.drain();
        }

        @Override
        public void shutDown() {
            session.drainThenRefuse(CallGate.shuttingDown());
        }

        @Override
        public void cancel() {
            session.cancel();
            answered.remove(this);
        }

        private void sendAnswers() {
            session.takeAnswers().ifPresent(this::respond);
        }

        private void respond(AppendSessionResponse response) {
            send(AppendLaneResponse.newBuilder()
                    .setLane(number)
                    .setResponse(response)
                    .build());
        }
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.reader;

import com.google.protobuf.ByteString;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.v1.LogServiceGrpc;
import io.quorate.v1.MultiReadRequest;
import io.quorate.v1.MultiReadResponse;
import io.quorate.v1.ReadBatch;
import io.quorate.v1.ReadLaneRequest;
import io.quorate.v1.ReadLaneResponse;
import io.quorate.v1.ReadResponse;
import io.quorate.wire.RecordBatchBuilder;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** Serves lanes as log_service.proto describes them. Every partition has the same batch at every offset. */
final class LaneLogs extends LogServiceGrpc.LogServiceImplBase {
    final AtomicInteger streams = new AtomicInteger();
    final AtomicLong sentBytes = new AtomicLong();
    /** This partition takes credit and reports its end, but sends no batch. */
    volatile int stuckPartition = -1;

    private final List<Lanes> open = new ArrayList<>();
    private ByteString batch;
    private long end;

    synchronized boolean allHaveCredit() {
        return open.stream().flatMap(stream -> stream.lanes.values().stream()).allMatch(lane -> lane.credit > 0);
    }

    /** Makes all logs this long, with batches of one record. */
    synchronized void grow(long records, int valueBytes) {
        RecordBatchBuilder builder = new RecordBatchBuilder(valueBytes);
        builder.append(5, null, new byte[valueBytes]);
        batch = builder.buildView(7, 0, 0);
        end = records;
        open.forEach(stream -> stream.lanes.values().forEach(stream::serve));
    }

    @Override
    public synchronized StreamObserver<MultiReadRequest> multiRead(StreamObserver<MultiReadResponse> responses) {
        ((ServerCallStreamObserver<MultiReadResponse>) responses).setOnCancelHandler(() -> {});
        streams.incrementAndGet();
        Lanes stream = new Lanes(responses);
        open.add(stream);
        return stream;
    }

    private static final class Lane {
        private long number;
        private int partition;
        private long offset;
        private long credit;
        private long reportedEnd = -1;
    }

    private final class Lanes implements StreamObserver<MultiReadRequest> {
        private final StreamObserver<MultiReadResponse> responses;
        private final Map<Long, Lane> lanes = new LinkedHashMap<>();

        private Lanes(StreamObserver<MultiReadResponse> responses) {
            this.responses = responses;
        }

        @Override
        public void onNext(MultiReadRequest request) {
            synchronized (LaneLogs.this) {
                request.getItemsList().forEach(this::take);
            }
        }

        private void take(ReadLaneRequest item) {
            if (item.hasCancel()) {
                lanes.remove(item.getLane());
                return;
            }
            Lane lane = lanes.computeIfAbsent(item.getLane(), number -> new Lane());
            if (item.hasOpen()) {
                lane.number = item.getLane();
                lane.partition = item.getOpen().getPartition();
                lane.offset = item.getOpen().getOffset();
            }
            lane.credit += item.getCreditBytes();
            serve(lane);
        }

        private void serve(Lane lane) {
            while (lane.credit > 0 && lane.offset < end && lane.partition != stuckPartition) {
                lane.credit -= batch.size();
                sentBytes.addAndGet(batch.size());
                send(
                        lane,
                        ReadResponse.newBuilder()
                                .addBatches(ReadBatch.newBuilder()
                                        .setBaseOffset(lane.offset++)
                                        .setBatch(batch)));
            }
            if (lane.reportedEnd != end) {
                send(lane, ReadResponse.newBuilder());
            }
        }

        private void send(Lane lane, ReadResponse.Builder response) {
            lane.reportedEnd = end;
            responses.onNext(MultiReadResponse.newBuilder()
                    .addItems(ReadLaneResponse.newBuilder()
                            .setLane(lane.number)
                            .setResponse(response.setHighWatermark(end)))
                    .build());
        }

        @Override
        public void onError(Throwable cancelled) {}

        @Override
        public void onCompleted() {
            responses.onCompleted();
        }
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.consumer.OffsetReset;
import io.quorate.client.fake.FakeCluster;
import io.quorate.v1.DeleteGroupRequest;
import io.quorate.v1.DeleteGroupResponse;
import io.quorate.v1.GetOffsetsRequest;
import io.quorate.v1.GetOffsetsResponse;
import io.quorate.v1.GroupServiceGrpc;
import io.quorate.v1.ResetRequest;
import io.quorate.v1.ResetResponse;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("sockets")
@DisplayName("When the coordinator makes a change and then loses its leadership")
class GroupAdminTest {
    private final List<Long> generationsNamed = new CopyOnWriteArrayList<>();
    private final AtomicLong generation = new AtomicLong(5);
    private final FakeCluster cluster = new FakeCluster(1, 1, id -> List.of(new Coordinator()));
    private final QuorateClient client = QuorateClient.connect(cluster.uri());

    private final class Coordinator extends GroupServiceGrpc.GroupServiceImplBase {
        @Override
        public void getOffsets(GetOffsetsRequest request, StreamObserver<GetOffsetsResponse> answer) {
            answer.onNext(GetOffsetsResponse.newBuilder()
                    .setGeneration(generation.get())
                    .build());
            answer.onCompleted();
        }

        @Override
        public void reset(ResetRequest request, StreamObserver<ResetResponse> answer) {
            if (request.getDryRun() || !refuses(request.getGeneration(), "FENCED", answer)) {
                answer.onNext(ResetResponse.newBuilder()
                        .setGeneration(generation.get())
                        .build());
                answer.onCompleted();
            }
        }

        @Override
        public void deleteGroup(DeleteGroupRequest request, StreamObserver<DeleteGroupResponse> answer) {
            refuses(request.getGeneration(), "UNKNOWN_GROUP", answer);
        }

        /** The first change takes effect, but its outcome stays unknown to the client. */
        private boolean refuses(long named, String ifOutdated, StreamObserver<?> answer) {
            generationsNamed.add(named);
            if (!generation.compareAndSet(named, named + 1)) {
                answer.onError(FakeCluster.refusal(Status.Code.FAILED_PRECONDITION, ifOutdated, "refused", Map.of()));
                return true;
            }
            if (generationsNamed.size() == 1) {
                answer.onError(FakeCluster.refusal(Status.Code.UNAVAILABLE, "LEADERSHIP_LOST", "refused", Map.of()));
                return true;
            }
            return false;
        }
    }

    @AfterEach
    void close() {
        client.close();
        cluster.close();
    }

    @Test
    @DisplayName("a reset succeeds, and each attempt names a generation so that a late copy does nothing")
    void reset() {
        client.groups().reset("billing", List.of(OffsetReset.all(Position.earliest())));

        assertEquals(List.of(5L, 5L, 6L), generationsNamed);
    }

    @Test
    @DisplayName("a deletion succeeds, though its second attempt finds no group")
    void delete() {
        client.groups().delete("billing");

        assertEquals(List.of(5L, 5L), generationsNamed);
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import io.grpc.BindableService;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.client.fake.FakeCluster;
import io.quorate.v1.AssignedPartition;
import io.quorate.v1.Assignment;
import io.quorate.v1.CommitRequest;
import io.quorate.v1.CommitResponse;
import io.quorate.v1.GetOffsetsRequest;
import io.quorate.v1.GetOffsetsResponse;
import io.quorate.v1.GroupPartition;
import io.quorate.v1.GroupServiceGrpc;
import io.quorate.v1.JoinRequest;
import io.quorate.v1.JoinResponse;
import io.quorate.v1.LeaveRequest;
import io.quorate.v1.LeaveResponse;
import io.quorate.v1.MemberHeartbeat;
import io.quorate.v1.MemberHello;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;

/** The coordinator of one member at a time. The test decides its assignments and faults. */
final class ScriptedCoordinator {
    /** Commits, changes of the held partitions, and leaves, in the order of their arrival. */
    final List<String> events = new CopyOnWriteArrayList<>();

    /** The offsets of each commit without a member, such as "0@2 1@0". */
    final List<String> starts = new CopyOnWriteArrayList<>();

    final Queue<StatusRuntimeException> startRefusals = new ConcurrentLinkedQueue<>();

    final List<MemberHello> hellos = new CopyOnWriteArrayList<>();
    /** Of every commit that reached the coordinator, also the refused ones. */
    final List<Long> sequences = new CopyOnWriteArrayList<>();

    final Queue<StatusRuntimeException> commitRefusals = new ConcurrentLinkedQueue<>();
    final Queue<StatusRuntimeException> leaveRefusals = new ConcurrentLinkedQueue<>();
    final Queue<StatusRuntimeException> helloRefusals = new ConcurrentLinkedQueue<>();
    /** The answer to GetOffsets. */
    final List<GroupPartition> offsets = new CopyOnWriteArrayList<>();

    volatile FakeCluster cluster;
    volatile int nodeId = 3;
    /** Hellos and heartbeats get no answer, until {@link #assign} sends one. */
    volatile boolean silent;

    /** A link holds the group. */
    volatile boolean held;

    private Assignment assignment = Assignment.newBuilder().setPending(true).build();
    private Member member;

    static AssignedPartition.Builder grant(int partition, long token) {
        return AssignedPartition.newBuilder()
                .setTopic(FakeCluster.TOPIC)
                .setPartition(partition)
                .setGroupId(partition + 1L)
                .setGeneration(token);
    }

    static StatusRuntimeException refusal(String reason, Map<String, String> metadata) {
        return FakeCluster.refusal(Status.Code.FAILED_PRECONDITION, reason, "refused by the test", metadata);
    }

    synchronized void assign(AssignedPartition.Builder... grants) {
        Assignment.Builder next = Assignment.newBuilder().setGeneration(assignment.getGeneration() + 1);
        Arrays.stream(grants).forEach(next::addPartitions);
        assignment = next.build();
        if (member != null) {
            member.answer();
        }
    }

    /** Goes back to an earlier generation, in which the member had these partitions. */
    synchronized void restore(long generation, AssignedPartition.Builder... grants) {
        assignment = Assignment.newBuilder().setGeneration(generation - 1).build();
        member = null;
        assign(grants);
    }

    synchronized void expel(String reason) {
        member.responses.onError(refusal(reason, Map.of()));
        member = null;
        assignment = assignment.toBuilder().clearPartitions().build();
    }

    private void note(String event) {
        events.add(event);
        cluster.note(event);
    }

    List<BindableService> servicesOf(int id) {
        return List.of(new Service(id));
    }

    private final class Service extends GroupServiceGrpc.GroupServiceImplBase {
        private final int id;

        private Service(int id) {
            this.id = id;
        }

        private boolean redirects(StreamObserver<?> responses) {
            int coordinator = nodeId;
            if (id != coordinator) {
                responses.onError(cluster.notLeader(coordinator, 1));
            }
            return id != coordinator;
        }

        @Override
        public StreamObserver<JoinRequest> join(StreamObserver<JoinResponse> responses) {
            ((ServerCallStreamObserver<JoinResponse>) responses).setOnCancelHandler(() -> {});
            return new Member(responses, !redirects(responses));
        }

        @Override
        public void getOffsets(GetOffsetsRequest request, StreamObserver<GetOffsetsResponse> responses) {
            if (held && request.getTopicsCount() > 0) {
                responses.onError(refusal("TOPIC_LINKED", Map.of()));
                return;
            }
            responses.onNext(
                    GetOffsetsResponse.newBuilder().addAllPartitions(offsets).build());
            responses.onCompleted();
        }

        @Override
        public void commit(CommitRequest request, StreamObserver<CommitResponse> responses) {
            if (redirects(responses)) {
                return;
            }
            boolean ofMember = !request.getMemberId().isEmpty();
            if (ofMember) {
                sequences.add(request.getSequence());
            }
            StatusRuntimeException refusal =
                    held ? refusal("TOPIC_LINKED", Map.of()) : (ofMember ? commitRefusals : startRefusals).poll();
            if (refusal != null) {
                responses.onError(refusal);
                return;
            }
            List<String> places = request.getOffsetsList().stream()
                    .map(each -> each.getPartition() + "@" + each.getOffset())
                    .toList();
            if (ofMember) {
                places.forEach(place -> note("commit " + place));
            } else {
                starts.add(String.join(" ", places));
            }
            responses.onNext(CommitResponse.getDefaultInstance());
            responses.onCompleted();
        }

        @Override
        public void leave(LeaveRequest request, StreamObserver<LeaveResponse> responses) {
            StatusRuntimeException refusal = leaveRefusals.poll();
            if (refusal != null) {
                responses.onError(refusal);
            } else if (!redirects(responses)) {
                note(request.getKeepPartitions() ? "leave and keep" : "leave");
                responses.onNext(LeaveResponse.getDefaultInstance());
                responses.onCompleted();
            }
        }
    }

    private final class Member implements StreamObserver<JoinRequest> {
        private final StreamObserver<JoinResponse> responses;
        private final boolean served;
        private final Set<Long> granted = new TreeSet<>();
        private MemberHello hello;
        private long acknowledged;

        private Member(StreamObserver<JoinResponse> responses, boolean served) {
            this.responses = responses;
            this.served = served;
        }

        @Override
        public void onNext(JoinRequest request) {
            synchronized (ScriptedCoordinator.this) {
                if (served && held) {
                    responses.onError(refusal("TOPIC_LINKED", Map.of()));
                } else if (served && request.hasHello() && !helloRefusals.isEmpty()) {
                    responses.onError(helloRefusals.remove());
                } else if (served && request.hasHello()) {
                    hello = request.getHello();
                    hellos.add(hello);
                    member = this;
                    cluster.note("hello");
                }
                if (member == this && !silent) {
                    acknowledged = request.getHeartbeat().getSequence();
                    noteReleases(request.getHeartbeat());
                    answer();
                }
            }
        }

        private void noteReleases(MemberHeartbeat heartbeat) {
            for (long groupId : List.copyOf(granted)) {
                if (!hello.getHandingOver()
                        && heartbeat.getGeneration() == assignment.getGeneration()
                        && !heartbeat.getHeldList().contains(groupId)) {
                    granted.remove(groupId);
                    note("release " + (groupId - 1));
                }
            }
        }

        private void answer() {
            assignment.getPartitionsList().forEach(each -> granted.add(each.getGroupId()));
            responses.onNext(JoinResponse.newBuilder()
                    .setAcknowledged(acknowledged)
                    .setSessionTimeoutMs(hello.getSessionTimeoutMs())
                    .setHeartbeatIntervalMs(20)
                    .setAssignment(assignment)
                    .build());
        }

        @Override
        public void onError(Throwable cancelled) {}

        @Override
        public void onCompleted() {}
    }
}

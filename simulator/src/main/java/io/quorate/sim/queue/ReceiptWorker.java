/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.queue;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.queues.api.QueueActions;
import io.quorate.node.queues.api.QueueApi;
import io.quorate.node.queues.work.Receipt;
import io.quorate.node.replication.queue.Settlement;
import io.quorate.raft.Prng;
import io.quorate.sim.machine.Machine;
import io.quorate.v1.QueueRecord;
import io.quorate.v1.ReceiveRequest;
import io.quorate.v1.Settlements;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** A worker of gRPC or HTTP. It calls any node, and now and then sends a receipt that it has settled or forgotten long ago. */
final class ReceiptWorker extends SimulatedWorker {
    private static final int RECALLED_JOBS = 12;

    private final List<Job> past = new ArrayList<>();
    private Runnable cancel = () -> {};

    ReceiptWorker(QueueWorld world, QueueOwner queue, Prng prng) {
        super(world, queue, prng);
    }

    @Override
    void send() {
        Set<Job> jobs = new LinkedHashSet<>(held);
        if (!past.isEmpty() && slips(4)) {
            jobs.add(past.get(past.size() - 1 - prng.nextInt(Math.min(RECALLED_JOBS, past.size()))));
        }
        Settling settling = new Settling(jobs);
        if (jobs.isEmpty() || (!isInLongJob() && prng.nextInt(2) == 0)) {
            receive(settling, held.isEmpty() ? drawWaitMillis() : 0);
        } else {
            this.<QueueApi.Settled>call(
                    QueueActions.settle(queue.name, Stream.empty()),
                    0,
                    (door, grant, done) -> grant.service(QueueApi.class)
                            .orRefuse(done, api -> api.settle(queue.name, settling.request.build(), done)),
                    result -> settling.onAnswer(result.map(QueueApi.Settled::failed)));
        }
    }

    private void receive(Settling settling, int waitMillis) {
        ReceiveRequest request = ReceiveRequest.newBuilder()
                .setQueue(queue.name)
                .setMaxRecords(drawMaxRecords())
                .setMaxBytes(drawMaxBytes())
                .setWaitMs(waitMillis)
                .setSettle(settling.request)
                .build();
        Machine asked = node;
        this.<QueueApi.Received>call(
                QueueActions.receive(queue.name, Stream.empty()),
                waitMillis,
                (door, grant, done) -> grant.service(QueueApi.class).orRefuse(done, api -> {
                    Runnable end = api.receive(request, door.unread().open(Optional.empty()), done);
                    cancel = () -> asked.atDoor(present -> {
                        if (present == door) {
                            end.run();
                        }
                    });
                }),
                result -> {
                    result.ifOkOrElse(received -> received.records().forEach(this::onRecord), refusal -> {});
                    return settling.onAnswer(result.map(QueueApi.Received::failed));
                });
    }

    private void onRecord(QueueRecord record) {
        Receipt receipt = Receipt.parse(record.getReceipt()).orElseThrow();
        Job job = queue.checker.onDelivered(
                new TopicPartition(record.getTopic(), record.getPartition(), receipt.groupId()),
                receipt,
                record.getNoValue() ? null : record.getValue().toStringUtf8(),
                record.getDeliveries());
        held.add(job);
        past.add(job);
    }

    @Override
    void renewAt(Machine leader, long untilMillis) {
        super.renewAt(leader, untilMillis);
        node = leader;
    }

    /** The node does not always notice it. */
    @Override
    void hangUp() {
        if (!slips(3)) {
            cancel.run();
        }
        cancel = () -> {};
    }

    /** The settlements of one request. */
    private final class Settling {
        private record Asked(Job job, Settlement.Action action, Runnable onConfirmed) {}

        final Settlements.Builder request = Settlements.newBuilder();
        private final List<Asked> all = new ArrayList<>();

        Settling(Set<Job> jobs) {
            int delayMillis = slips(3) ? 200 * prng.nextInt(5) : -1;
            if (delayMillis >= 0) {
                request.setDelayMs(delayMillis);
            }
            for (Job job : jobs) {
                Settlement.Action action = !isInLongJob() && slips(20) ? Settlement.Action.RETURN : drawAction(job);
                all.add(new Asked(job, action, job.ask(action, delayMillis)));
                switch (action) {
                    case ACCEPT -> request.addAccept(job.receipt.text());
                    case RELEASE -> request.addRelease(job.receipt.text());
                    case REJECT -> request.addReject(job.receipt.text());
                    case RENEW -> request.addRenew(job.receipt.text());
                    case RETURN, ABANDON -> request.addHandBack(job.receipt.text());
                }
            }
        }

        boolean onAnswer(Result<Map<Refusal, List<String>>> result) {
            for (Asked asked : all) {
                Result<Asked> outcome = result.flatMap(failed -> failed.entrySet().stream()
                        .filter(each ->
                                each.getValue().contains(asked.job().receipt.text()))
                        .<Result<Asked>>map(each -> new Result.Refused<>(each.getKey()))
                        .findFirst()
                        .orElse(new Result.Ok<>(asked)));
                outcome.ifOkOrElse(confirmed -> confirmed.onConfirmed().run(), refusal -> {});
                if (outcome instanceof Result.Ok
                        ? asked.action() != Settlement.Action.RENEW
                        : outcome.isRefusedAs(Reason.LOCK_LOST)) {
                    held.remove(asked.job());
                }
            }
            return result instanceof Result.Ok;
        }
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.repair;

import io.quorate.logstore.Damage;
import io.quorate.logstore.StorageException;
import io.quorate.node.api.LostRecords;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.replication.group.LossRequest;
import io.quorate.node.replication.group.ReplicaObserver;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.NodeId;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Carries out an accepted loss: fetches the peers' copies, changes the log, and answers the operator. Event loop only. */
final class GivingUp {
    private static final Logger LOG = LoggerFactory.getLogger(GivingUp.class);

    private record Request(Damage damage, LossRequest asked, Runnable then, Consumer<StorageException> onFault) {}

    private final NodeId self;
    private final DamagedLog log;
    private final StoreTasks tasks;
    private final ReplicaObserver observer;
    private final LossAcceptance loss;
    private final CopySearch search;

    /** The request that has not begun to change the log yet. */
    private @Nullable Request waiting;

    GivingUp(
            NodeId self,
            DamagedLog log,
            StoreTasks tasks,
            ReplicaObserver observer,
            LossAcceptance loss,
            CopySearch search) {
        this.self = self;
        this.log = log;
        this.tasks = tasks;
        this.observer = observer;
        this.loss = loss;
        this.search = search;
    }

    /** @param then runs after the answer, also after a refusal, unless the disk fails or the repair stops */
    void start(LossRequest asked, Runnable then, Consumer<StorageException> onFault) {
        Damage damage = log.store().damage().orElseThrow();
        Request request = new Request(damage, asked, then, onFault);
        waiting = request;
        search.start(
                damage.firstIndex(),
                loss.lastAtRisk(damage),
                copies -> tasks.whenIdle(() -> change(request, copies)),
                why -> refuse(request, loss.notYet(why)));
    }

    void stop() {
        search.cancel();
        if (waiting != null) {
            waiting.asked().answer().accept(new Result.Refused<>(loss.interruptedByStop()));
            waiting = null;
        }
    }

    private void refuse(Request request, Refusal refusal) {
        waiting = null;
        request.asked().answer().accept(new Result.Refused<>(refusal));
        request.then().run();
    }

    private void change(Request request, Map<Long, LogEntry> copies) {
        // A peer's request may have found earlier damage meanwhile, and the replies may have changed the order.
        Optional<Refusal> objection = log.store().damage().equals(Optional.of(request.damage()))
                ? request.asked()
                        .refusal()
                        .or(() -> loss.objection(request.asked().gone()))
                : Optional.of(loss.notYet("more damage was found; try again in a few seconds"));
        if (objection.isPresent()) {
            refuse(request, objection.get());
            return;
        }
        if (!request.asked().isNoted()) {
            request.asked().note(() -> {
                if (waiting != null) {
                    tasks.whenIdle(() -> change(request, copies));
                }
            });
            return;
        }
        waiting = null;
        Consumer<Result<LostRecords>> answer = request.asked().answer();
        tasks.run(
                loss.givingUp(request.damage(), copies),
                result -> {
                    if (result instanceof Result.Ok<LostRecords> lost) {
                        LOG.warn("{} on {}: the loss of {} was accepted", log.name(), self, lost.value());
                        observer.onLossAccepted(log.name().groupId(), lost.value());
                    }
                    answer.accept(result);
                    request.then().run();
                },
                fault -> {
                    answer.accept(new Result.Refused<>(loss.interruptedBy(fault, ReplicaRepair.canPass(fault))));
                    request.onFault().accept(fault);
                },
                () -> answer.accept(new Result.Refused<>(loss.interruptedByStop())));
    }
}

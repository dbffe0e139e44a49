/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.links.service;

import io.quorate.internal.v1.ChangeLinksCommand;
import io.quorate.internal.v1.ChangeLinksCommand.Damaged;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.cluster.ask.ProtobufKind;
import io.quorate.node.cluster.link.LinkChange;
import io.quorate.node.cluster.service.NodeContext;
import io.quorate.node.replication.disk.LossNotes;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.group.MemberId;
import io.quorate.raft.log.NodeId;
import java.util.List;
import java.util.function.Consumer;

/**
 * Tells the registry of the partitions in which an operator gives up records. A standby may still have those records, so a reversal
 * must not take the topic for equal.
 *
 * <p>The registry may be down too, so only a linked topic waits for it. The partition's nodes always store a note before the loss, and
 * each tells the registry as soon as it can. Event loop only.
 */
final class AcceptedLosses {
    private static final ProtobufKind<Damaged, Damaged> TELL =
            new ProtobufKind<>(63, Damaged.parser(), Damaged.parser());
    private static final ProtobufKind<Damaged, Damaged> NOTE =
            new ProtobufKind<>(64, Damaged.parser(), Damaged.parser());

    private final NodeContext node;
    private final LossNotes notes;

    AcceptedLosses(NodeContext node) {
        this.node = node;
        this.notes = node.factory().lossNotes();
        node.factory().beforeEachLoss(this::prepare);
        NOTE.register(node.questions(), this::store);
        TELL.register(node.questions(), this::list);
    }

    private void prepare(GroupName partition, Consumer<Result<?>> then) {
        Damaged damaged = Damaged.newBuilder().addGroupIds(partition.groupId()).build();
        if (!node.registry().links().isLinked(partition.topic())) {
            note(partition, damaged, then);
            return;
        }
        node.questions()
                .askLeader(
                        GroupName.METADATA,
                        TELL.question(damaged),
                        told -> told.ifOkOrElse(
                                listed -> note(partition, damaged, then),
                                refusal ->
                                        then.accept(notYet("the metadata must first list the loss in a linked topic: "
                                                + refusal.message()))));
    }

    private void note(GroupName partition, Damaged damaged, Consumer<Result<?>> then) {
        List<NodeId> peers = node.registry().partition(partition.groupId()).stream()
                .flatMap(state -> state.holders().stream())
                .map(MemberId::node)
                .filter(holder -> !holder.equals(node.self()) && node.peers().isUp(holder))
                .toList();
        int[] open = {peers.size() + 1};
        Runnable onAnswer = () -> {
            if (--open[0] == 0) {
                store(damaged, then::accept);
            }
        };
        // The peers' notes count only if this node is lost too, so a peer that fails does not hold up the loss.
        peers.forEach(peer -> node.questions().askWhileConnected(peer, NOTE.question(damaged), any -> onAnswer.run()));
        onAnswer.run();
    }

    private void store(Damaged damaged, Consumer<Result<Damaged>> answer) {
        node.loop()
                .offload(
                        node.readers(),
                        () -> {
                            damaged.getGroupIdsList().forEach(notes::add);
                            return Damaged.getDefaultInstance();
                        },
                        stored -> {
                            tell();
                            answer.accept(new Result.Ok<>(stored));
                        },
                        fault -> answer.accept(notYet(fault.getMessage())));
    }

    private static <T> Result<T> notYet(String why) {
        return new Result.Refused<>(Refusal.of(
                Reason.CHANGE_REFUSED, "nothing was given up, because " + why + "; mend that, and try again"));
    }

    /** Call it at intervals. It asks until the registry here lists the topics. */
    void tell() {
        List<Long> untold = node.registry().links().unlistedLosses(notes.groupIds());
        if (!untold.isEmpty()) {
            Damaged damaged = Damaged.newBuilder().addAllGroupIds(untold).build();
            node.questions().askLeader(GroupName.METADATA, TELL.question(damaged), any -> {});
        }
    }

    /** A node whose registry lags asks again and again, which must not fill the log. */
    private void list(Damaged damaged, Consumer<Result<Damaged>> answer) {
        List<Long> groupIds = damaged.getGroupIdsList();
        if (groupIds.stream().allMatch(node.registry()::hasGiven)
                && node.registry().links().unlistedLosses(groupIds).isEmpty()) {
            answer.accept(new Result.Ok<>(Damaged.getDefaultInstance()));
            return;
        }
        LinkChange change = new LinkChange(
                ChangeLinksCommand.newBuilder().setDamaged(damaged).build());
        node.metadata().changeLinks(change, result -> answer.accept(result.map(any -> Damaged.getDefaultInstance())));
    }
}

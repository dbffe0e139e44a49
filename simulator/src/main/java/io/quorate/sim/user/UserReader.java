/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.user;

import io.quorate.node.api.Marks;
import io.quorate.node.api.ReadConsistency;
import io.quorate.node.api.ReadSpec;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Slice;
import io.quorate.node.cluster.security.Operation;
import io.quorate.node.door.access.Actions;
import io.quorate.node.door.stream.PartitionRead;
import io.quorate.node.door.stream.UnreadBudget;
import io.quorate.raft.Prng;
import io.quorate.sim.check.GroupOracle;
import io.quorate.sim.check.ReadChecker;
import io.quorate.sim.coverage.RareState;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.workload.ClientPort;
import io.quorate.sim.workload.Clients;
import io.quorate.sim.workload.SimulatedPartition;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Reads a partition from its start again and again, through the door, and as fast as its user's quota allows. Its reads
 * are local, since a node that is cut off can serve only those.
 */
final class UserReader {
    private static final int RETRY_MILLIS_MAX = 300;
    private static final int SHORT_READ_MILLIS_MAX = 1_000;

    private final SimulatedUser user;
    private final SimulatedPartition partition;
    private final UserStream.Context context;
    private final Clients clients;
    private final Prng prng;
    private final QuotaChecker quota;
    private Optional<Read> current = Optional.empty();
    private boolean finished;

    UserReader(SimulatedUser user, SimulatedPartition partition, UserStream.Context context, Prng prng) {
        this.user = user;
        this.partition = partition;
        this.context = context;
        this.clients = context.clients();
        this.prng = prng;
        this.quota = new QuotaChecker(user.name() + " reads", user.quota().readBytesPerSecond(), clients.verdict());
    }

    void start() {
        if (!finished) {
            Read read = new Read(clients.connect(0, prng));
            current = Optional.of(read);
            read.open();
        }
    }

    void finish() {
        finished = true;
        current.ifPresent(Read::leave);
    }

    private final class Read implements PartitionRead.Outlet {
        private final UserStream stream;
        private final GroupOracle log = clients.checker().oracle(partition.groupId());
        private Optional<ReadChecker> checker = Optional.empty();
        private Optional<PartitionRead> atNode = Optional.empty();

        Read(ClientPort port) {
            this.stream = new UserStream(context, user, Operation.READ, port, refusal -> leave());
        }

        void open() {
            ReadSpec spec =
                    new ReadSpec(new ReadSpec.From.Earliest(), OptionalLong.empty(), 0, true, ReadConsistency.LOCAL);
            stream.open(Actions.MULTI_READ, (door, caller) -> {
                UnreadBudget.Account account = door.unread().open(Optional.empty());
                PartitionRead read = door.openRead(caller, partition.name(), spec, account, this);
                atNode = Optional.of(read);
                return () -> {
                    read.cancel();
                    account.close();
                };
            });
            leaveSoon(prng.nextInt(2) == 0);
        }

        /** @param patient whether to outwait a lease, so that the node has to end a read that it may no longer serve */
        private void leaveSoon(boolean patient) {
            clients.after(1 + prng.nextInt(SHORT_READ_MILLIS_MAX), "user-patience", () -> {
                if (patient
                        && checker.isPresent()
                        && stream.port().isOpen()
                        && !stream.port().isReset()) {
                    leaveSoon(true);
                } else {
                    leave();
                }
            });
        }

        void leave() {
            if (stream.port().isOpen()) {
                if (atNode.filter(PartitionRead::waitsForQuota).isPresent()) {
                    clients.sightings().met(RareState.READ_SLOWED_BY_QUOTA);
                }
                stream.hangUp();
                clients.after(1 + prng.nextInt(RETRY_MILLIS_MAX), "user-retry", UserReader.this::start);
            }
        }

        @Override
        public void onBegun(long startOffset) {
            checker = Optional.of(new ReadChecker(log, user.name(), startOffset));
        }

        @Override
        public boolean isReady() {
            return true;
        }

        @Override
        public void onSlice(Slice slice) {
            stream.onServed();
            clients.verdict().judge(() -> checker.orElseThrow().onSlice(slice));
            slice.batches()
                    .forEach(entry ->
                            quota.onBatch(stream.port().node(), entry.payload().size()));
        }

        @Override
        public void onMarks(Marks marks, long nextOffset) {
            clients.verdict().judge(() -> checker.ifPresent(reader -> reader.onHighWatermark(marks.highWatermark())));
        }

        @Override
        public void onFinished() {
            clients.verdict()
                    .found(new Violation(
                            Invariant.ANSWER_PLAUSIBLE, "an endless read of " + user.name() + " has ended"));
        }

        @Override
        public void onRefused(Refusal refusal) {
            stream.end(refusal);
        }
    }
}

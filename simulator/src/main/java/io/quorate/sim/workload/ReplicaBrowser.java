/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.workload;

import static java.util.Objects.requireNonNull;

import io.quorate.node.api.Marks;
import io.quorate.node.api.NodeApi;
import io.quorate.node.api.ReadConsistency;
import io.quorate.node.api.ReadSession;
import io.quorate.node.api.ReadSink;
import io.quorate.node.api.ReadSpec;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.api.Slice;
import io.quorate.node.door.access.Actions;
import io.quorate.raft.Prng;
import io.quorate.sim.check.ReadChecker;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Reads a few batches from random replicas, at random offsets and with any consistency. A replica must never serve an
 * uncommitted record, in any state. A {@link SimulatedReader} only moves forwards, so it would miss a wrong record at
 * an offset that it has passed.
 */
final class ReplicaBrowser {
    private static final int PAUSE_MILLIS_MAX = 400;
    private static final int DELIVERIES_MAX = 3;

    private static final long LONGEST_NANOS = 1_000_000_000L;

    private final SimulatedPartition partition;
    private final Clients clients;
    private final Prng prng;
    private boolean finished;
    private Optional<ShortRead> last = Optional.empty();

    ReplicaBrowser(SimulatedPartition partition, Clients clients, Prng prng) {
        this.partition = partition;
        this.clients = clients;
        this.prng = prng;
    }

    void start() {
        if (finished) {
            return;
        }
        if (last.filter(read -> !read.isOver()).isEmpty()) {
            startRead();
        }
        clients.time().schedule(1_000_000L * (1 + prng.nextInt(PAUSE_MILLIS_MAX)), "browser-pause", this::start);
    }

    private void startRead() {
        // Prefer local reads, because no other replica confirms them.
        ReadConsistency consistency =
                prng.nextInt(4) == 0 ? SimulatedReader.drawConsistency(prng) : ReadConsistency.LOCAL;
        long committed = clients.checker().oracle(partition.groupId()).nextOffset();
        ReadSpec.From from = prng.nextInt(2) == 0 || committed == 0
                ? new ReadSpec.From.Earliest()
                : new ReadSpec.From.Offset(prng.nextInt((int) committed));
        ClientPort port = clients.connect(0, prng);
        ShortRead read = new ShortRead(port);
        last = Optional.of(read);
        ReadSpec spec = new ReadSpec(from, OptionalLong.empty(), 0, false, consistency);
        port.open(Actions.read(partition.name().topic()), api -> read.open(api, spec), read::onRefused);
    }

    void finish() {
        finished = true;
    }

    /** One read that ends after a few batches. Its callbacks run on the node's loop. */
    private final class ShortRead implements ReadSink {
        private final ClientPort port;
        private final long begunNanos = clients.time().nowNanos();
        private int deliveriesLeft = 1 + prng.nextInt(DELIVERIES_MAX);
        private @Nullable ReadChecker checker;
        private @Nullable ReadSession session;
        private boolean ended;

        private ShortRead(ClientPort port) {
            this.port = port;
        }

        /**
         * Whether the next read may start. Reads run one at a time, to spare a slow disk. A read that takes too long is
         * cancelled, because its node may be down.
         */
        private boolean isOver() {
            if (!ended && clients.time().nowNanos() - begunNanos > LONGEST_NANOS) {
                port.send(door -> close());
                return true;
            }
            return ended;
        }

        private void open(NodeApi api, ReadSpec spec) {
            Result<ReadSession> result = api.read(partition.name(), spec, this);
            if (result instanceof Result.Ok<ReadSession> ok) {
                session = ok.value();
            } else if (result instanceof Result.Refused<ReadSession> refused) {
                onRefused(refused.refusal());
            }
        }

        private void close() {
            if (!ended) {
                ended = true;
                if (session != null) {
                    session.cancel();
                }
            }
        }

        @Override
        public void onBegin(long startOffset) {
            checker = new ReadChecker(
                    clients.checker().oracle(partition.groupId()), "a short read of " + partition.name(), startOffset);
        }

        @Override
        public boolean isReady() {
            return deliveriesLeft > 0;
        }

        @Override
        public void onSlice(Slice slice) {
            deliveriesLeft--;
            ReadChecker reader = requireNonNull(checker);
            clients.verdict().judge(() -> {
                reader.onSlice(slice);
                reader.onHighWatermark(slice.marks().highWatermark());
            });
            if (deliveriesLeft == 0) {
                port.reply(() -> port.send(door -> close()));
            }
        }

        @Override
        public void onCaughtUp(Marks marks) {
            // This read does not wait for new records.
        }

        @Override
        public void onEnd(Marks marks) {
            ended = true;
        }

        @Override
        public void onRefused(Refusal refusal) {
            ended = true;
            clients.requireNotGone("a short read of " + partition.name(), refusal);
        }
    }
}

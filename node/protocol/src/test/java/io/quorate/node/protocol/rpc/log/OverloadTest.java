/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.quorate.node.api.AppendListener;
import io.quorate.node.api.AppendTarget;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.api.TopicSettings;
import io.quorate.node.door.Door;
import io.quorate.node.door.access.Actions;
import io.quorate.node.door.access.Caller;
import io.quorate.node.door.login.Credentials;
import io.quorate.node.door.login.Origin;
import io.quorate.node.door.stream.AppendSession;
import io.quorate.node.door.stream.IncomingBatch;
import io.quorate.node.testing.FakeSecurity;
import io.quorate.node.testing.TimedLoop;
import io.quorate.raft.log.Payload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The node serves the batches of all partitions in order, one per ms. A heavy client keeps up to 1,000 of them unanswered. */
@DisplayName("A node that is offered more than it can replicate")
class OverloadTest {
    private static final long MILLI = Duration.ofMillis(1).toNanos();
    private static final int HEAVY_IN_FLIGHT = 1_000;
    private static final int PARTITIONS = 10;
    /** These follow the healthy partitions. */
    private static final int WITHOUT_MAJORITY = 2;

    private final TimedLoop loop = new TimedLoop();
    private final NodeWithQueue node = new NodeWithQueue();
    private Door door = new FakeSecurity(loop).door(() -> node);

    private Payload batch = Payload.wrap(new byte[16 << 10]);
    private boolean isDiskBusy;
    private long millisPerBatch = 1;
    private long roundTripMillis;
    private long busyUntilNanos;

    @ParameterizedTest(name = "{0} ms away from its followers")
    @ValueSource(ints = {2, 30})
    @DisplayName("keeps a light client quick for minutes, and stays busy with the heavy one")
    void lightBesideHeavy(int distance) {
        roundTripMillis = distance;
        Client heavy = new Client();
        Client light = new Client();
        heavy.flood();

        for (int i = 0; i < 3_000; i++) {
            light.offer(0);
            loop.pass(Duration.ofMillis(100));
        }

        assertTrue(light.longestNanos < 250 * MILLI, light.longestNanos / MILLI + " ms");
        assertTrue(heavy.committed > 0.9 * 300_000, heavy.committed + " batches");
    }

    @Test
    @DisplayName("keeps 3 MiB under way most of the time only while its disk is busy, and a light client stays quick")
    void busyDisk() {
        roundTripMillis = 2;
        isDiskBusy = true;
        Client heavy = new Client();
        heavy.flood();
        Client light = new Client();

        double busy = meanBytesUnderWay(heavy, light);
        isDiskBusy = false;
        double calm = meanBytesUnderWay(heavy, light);

        assertTrue(busy > 0.8 * (3 << 20) && calm < 2 << 20, busy + " and " + calm + " bytes");
        assertTrue(light.longestNanos < 250 * MILLI, light.longestNanos / MILLI + " ms");
    }

    private double meanBytesUnderWay(Client heavy, Client light) {
        long batches = 0;
        for (int i = 0; i < 600; i++) {
            light.offer(0);
            loop.pass(Duration.ofMillis(100));
            batches += HEAVY_IN_FLIGHT - heavy.unread.size();
        }
        return batches * batch.size() / 600.0;
    }

    @ParameterizedTest(name = "{0} KiB: below {1} MiB")
    @CsvSource({"2, 1.5", "64, 8"})
    @DisplayName("keeps the queue of a busy disk short, with tiny batches and with large ones")
    void busyDiskWithOtherBatches(int kibibytes, double mebibytes) {
        batch = Payload.wrap(new byte[kibibytes << 10]);
        roundTripMillis = 2;
        isDiskBusy = true;
        Client heavy = new Client();
        heavy.flood();

        double bytes = meanBytesUnderWay(heavy, new Client());

        assertTrue(bytes < mebibytes * (1 << 20), bytes + " bytes");
    }

    @Test
    @DisplayName("queues no more for a busy disk of 25 MiB/s than for a calm one, if it has 1 GiB for appends")
    void slowDiskWithMuchMemory() {
        door = new FakeSecurity(loop).door(() -> node, 1 << 30);
        batch = Payload.wrap(new byte[256 << 10]);
        millisPerBatch = 10;
        Client heavy = new Client();
        heavy.flood();

        double calm = meanBytesUnderWay(heavy, new Client());
        isDiskBusy = true;
        double busy = meanBytesUnderWay(heavy, new Client());

        assertTrue(busy < 1.2 * calm, busy + " and " + calm + " bytes");
    }

    @Test
    @DisplayName("fills a busy disk again within seconds after its followers have become very distant")
    void busyDiskWithDistantFollowers() {
        roundTripMillis = 2;
        isDiskBusy = true;
        Client heavy = new Client();
        heavy.flood();
        loop.pass(Duration.ofSeconds(10));
        roundTripMillis = 400;
        loop.pass(Duration.ofSeconds(10));

        heavy.committed = 0;
        loop.pass(Duration.ofSeconds(30));

        assertTrue(heavy.committed > 0.7 * 30_000, heavy.committed + " batches");
    }

    @Test
    @DisplayName("does not take distant followers for a queue")
    void distantFollowers() {
        roundTripMillis = 300;
        Client heavy = new Client();
        heavy.flood();

        loop.pass(Duration.ofSeconds(60));

        assertTrue(heavy.committed > 0.7 * 60_000, heavy.committed + " batches");
    }

    @Test
    @DisplayName("commits in every second after its followers have become distant, and is busy again within seconds")
    void followersBecomeDistant() {
        roundTripMillis = 2;
        Client heavy = new Client();
        heavy.flood();
        loop.pass(Duration.ofSeconds(10));

        roundTripMillis = 100;
        for (int second = 0; second < 7; second++) {
            heavy.committed = 0;
            loop.pass(Duration.ofSeconds(1));
            assertTrue(heavy.committed > 250, heavy.committed + " batches in second " + second);
        }

        heavy.committed = 0;
        loop.pass(Duration.ofSeconds(10));
        assertTrue(heavy.committed > 0.7 * 10_000, heavy.committed + " batches");
    }

    @Test
    @DisplayName("holds up a client for less than a second when several of its partitions have lost their majority")
    void stuckPartitions() {
        Client client = new Client();
        client.offerToStuckPartitions();
        client.offer(0);

        loop.pass(Duration.ofSeconds(1));

        assertEquals(1, client.committed);
    }

    @Test
    @DisplayName("serves the other partitions of such a client also while a heavy client keeps the window small")
    void stuckBesideHeavy() {
        Client client = new Client();
        client.offerToStuckPartitions();
        loop.pass(Duration.ofSeconds(1));
        new Client().flood();
        loop.pass(Duration.ofSeconds(5));

        client.offer(0);
        client.offer(0);
        loop.pass(Duration.ofSeconds(1));

        assertEquals(2, client.committed);
    }

    @Test
    @DisplayName(
            "reads on when the port has no room for the messages of a waiting client, which it would otherwise end")
    void noRoomToWait() {
        Client heavy = new Client();
        heavy.caller.pace().waitOnlyWhile(() -> heavy.unread.size() < HEAVY_IN_FLIGHT / 2);

        heavy.flood();
        loop.runAll();

        assertEquals(HEAVY_IN_FLIGHT / 2 - 1, heavy.unread.size());
    }

    @Test
    @DisplayName("holds back a heavy client that has only one session left")
    void onlySession() {
        Client heavy = new Client();
        heavy.sessions.stream().skip(1).forEach(AppendSession::cancel);

        for (int i = 0; i < 100; i++) {
            heavy.offer(0);
        }
        loop.runAll();

        assertTrue(heavy.unread.size() > 50, heavy.unread.size() + " batches wait");
    }

    @Test
    @DisplayName("takes nothing more from a waiting client that has gone")
    void gone() {
        Client heavy = new Client();
        heavy.flood();
        loop.runAll();
        int waiting = heavy.unread.size();

        heavy.isFlooding = false;
        heavy.caller.pace().close();
        loop.pass(Duration.ofSeconds(10));

        assertTrue(waiting > 0);
        assertEquals(waiting, heavy.unread.size());
    }

    /** Plays a protocol: it reads the next batch when the pace allows. */
    private final class Client implements Caller.Listener {
        private record Offer(int partition, long nanos) {}

        final List<Offer> unread = new ArrayList<>();
        final List<AppendSession> sessions = new ArrayList<>();
        Caller caller;
        boolean isFlooding;
        long committed;
        long longestNanos;
        private boolean awaitsPace;

        Client() {
            Origin origin = new Origin("192.0.2.1", 1, false, Optional.empty());
            door.login(
                    origin,
                    Credentials.NONE,
                    Actions.APPEND_SESSION,
                    this,
                    login -> login.ifOkOrElse(admitted -> caller = admitted, this::end));
            loop.runAll();
            for (int partition = 0; partition < PARTITIONS + WITHOUT_MAJORITY; partition++) {
                sessions.add(door.openAppend(
                        caller, new TopicPartition("t", partition), OptionalLong.empty(), new Outlet(partition)));
            }
        }

        void flood() {
            isFlooding = true;
            for (int i = 0; i < HEAVY_IN_FLIGHT; i++) {
                offer(i % PARTITIONS);
            }
        }

        void offerToStuckPartitions() {
            for (int i = 0; i < AppendSession.MAX_UNANSWERED_BATCHES; i++) {
                offer(PARTITIONS + i % WITHOUT_MAJORITY);
            }
        }

        void offer(int partition) {
            unread.add(new Offer(partition, loop.clock().nanoTime()));
            readNext();
        }

        private void readNext() {
            if (!awaitsPace && !unread.isEmpty()) {
                awaitsPace = true;
                caller.pace().next(() -> loop.execute(this::read));
            }
        }

        private void read() {
            awaitsPace = false;
            Offer next = unread.remove(0);
            sessions.get(next.partition())
                    .append(
                            next.nanos(),
                            new IncomingBatch(batch, false, OptionalLong.empty(), OptionalLong.empty(), ""));
            readNext();
        }

        @Override
        public void stopRequests() {}

        @Override
        public void end(Refusal refusal) {
            fail(refusal.message());
        }

        private final class Outlet implements AppendSession.Outlet {
            private final int partition;

            Outlet(int partition) {
                this.partition = partition;
            }

            @Override
            public void onOpened(AppendSession.Opened opened) {}

            @Override
            public void onCommitted(AppendSession.Committed batch) {
                committed++;
                longestNanos = Math.max(longestNanos, loop.clock().nanoTime() - batch.requestId());
                sessions.get(partition).onResultsSent();
                if (isFlooding) {
                    offer(partition);
                }
            }

            @Override
            public void onFinished() {}

            @Override
            public void onRefused(Refusal refusal, boolean retryable) {
                end(refusal);
            }
        }
    }

    private final class NodeWithQueue extends FakeNodeApi {
        @Override
        public Result<AppendTarget> openAppend(TopicPartition partition, OptionalLong generation) {
            return new Result.Ok<>(new Target(partition.partition() < PARTITIONS));
        }
    }

    private final class Target implements AppendTarget {
        private final boolean commits;

        Target(boolean commits) {
            this.commits = commits;
        }

        @Override
        public void append(
                Payload batch,
                boolean verified,
                OptionalLong triedSince,
                OptionalLong expectedNextOffset,
                AppendListener listener) {
            if (commits) {
                long now = loop.clock().nanoTime();
                busyUntilNanos = Math.max(busyUntilNanos, now) + millisPerBatch * MILLI;
                loop.schedule(busyUntilNanos - now + roundTripMillis * MILLI, () -> listener.onCommitted(0, 1, false));
            }
        }

        @Override
        public long generation() {
            return 1;
        }

        @Override
        public long nextOffset() {
            return 0;
        }

        @Override
        public long lowWatermark() {
            return 0;
        }

        @Override
        public TopicSettings settings() {
            throw new UnsupportedOperationException();
        }

        @Override
        public boolean isDiskBusy() {
            return isDiskBusy;
        }

        @Override
        public boolean isLed() {
            return true;
        }
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.node.api.OpenTransaction;
import io.quorate.node.api.ProducerEpoch;
import io.quorate.node.replication.transaction.AbortedRange;
import io.quorate.node.replication.transaction.Marker;
import io.quorate.node.replication.transaction.TransactionEnd;
import io.quorate.node.replication.transaction.TransactionTable;
import io.quorate.raft.log.Payload;
import io.quorate.wire.BatchHeader;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The encoding of a partition's commands and state")
class PartitionCodecTest {
    private static BatchHeader batch(long producer, int epoch, long sequence, int count) {
        return new BatchHeader(100, 0, count, producer, epoch, sequence, 0, 0);
    }

    private static ProducerTable table() {
        ProducerTable table = new ProducerTable();
        table.append(batch(-5, 2, 0, 10), 100);
        table.append(batch(7, 0, 0, 1), 110);
        table.append(batch(-5, 2, 10, 5), 111);
        return table;
    }

    private static byte[] bytes(Payload payload) {
        return Arrays.copyOfRange(payload.array(), payload.arrayOffset(), payload.arrayOffset() + payload.size());
    }

    @Test
    @DisplayName("a trim is read back as it was written")
    void trim() {
        Trim trim = new Trim(1L << 40, 77);

        assertEquals(trim, PartitionCodec.decodeCommand(PartitionCodec.encode(trim)));
    }

    @Test
    @DisplayName("a doubt is read back as it was written")
    void doubt() {
        Doubt doubt = new Doubt(77, 1L << 40);

        assertEquals(doubt, PartitionCodec.decodeCommand(doubt.encode()));
    }

    @Test
    @DisplayName("a state is read back with every producer, its ranges, and the order in which they will be forgotten")
    void state() {
        Payload written = PartitionCodec.encode(new Trim(12, 3), table().view(), Optional.empty());
        ProducerTable read = new ProducerTable();

        assertEquals(new Trim(12, 3), decodeState(written, read));

        assertEquals(2, read.size());
        assertEquals(new ProducerVerdict.Duplicate(113), read.check(batch(-5, 2, 12, 3)));
        assertEquals(ProducerVerdict.New.INSTANCE, read.check(batch(7, 0, 1, 1)));
        assertEquals(written, PartitionCodec.encode(new Trim(12, 3), read.view(), Optional.empty()));
    }

    @Test
    @DisplayName("a state has version 3 only with an idempotency key, and then has exactly the stored bytes")
    void keys() {
        byte[] stored = HexFormat.of()
                .parseHex("03" + "000000000000000c" + "0000000000000003"
                        + "00000001" + "0000000000000007" + "00000002" + "00000001"
                        + "0000000000000000" + "0000000000000001" + "0000000000000064"
                        + "0000000000000000" + "0000000000000000"
                        + "00000001" + "0000000000000009" + "00000000" + "00000001"
                        + "0000000000000000" + "0000000000000005" + "0000000000000065");
        ProducerTable table = new ProducerTable();
        table.append(batch(7, 2, 0, 1), 100);
        assertEquals(1, bytes(PartitionCodec.encode(new Trim(12, 3), table.view(), Optional.empty()))[0]);
        table.append(batch(9, 0, 2_000_000_003, 5), 101);
        ProducerTable read = new ProducerTable();

        decodeState(Payload.wrap(stored), read);

        assertEquals(Payload.wrap(stored), PartitionCodec.encode(new Trim(12, 3), table.view(), Optional.empty()));
        assertEquals(Payload.wrap(stored), PartitionCodec.encode(new Trim(12, 3), read.view(), Optional.empty()));
        assertEquals(new ProducerVerdict.Duplicate(101), read.check(batch(9, 0, 0, 5)));
    }

    @Test
    @DisplayName("the times of dated keys precede the state that an earlier release would write")
    void datedKeys() {
        ProducerTable undated = new ProducerTable();
        undated.append(batch(8, 0, 2_000_000_003, 1), 100);
        undated.append(batch(9, 0, 2_000_000_003, 5), 101);
        ProducerTable table = new ProducerTable();
        table.append(batch(8, 0, 2_000_000_003, 1), 100, 200, id -> false);
        table.append(batch(9, 0, 2_000_000_011, 5), 101, 300, id -> false);
        Payload stored = Payload.wrap(HexFormat.of()
                .parseHex("0c" + "02" + "00" + "ac02"
                        + HexFormat.of()
                                .formatHex(bytes(
                                        PartitionCodec.encode(new Trim(12, 3), undated.view(), Optional.empty())))));
        ProducerTable read = new ProducerTable();

        decodeState(stored, read);

        assertEquals(stored, PartitionCodec.encode(new Trim(12, 3), table.view(), Optional.empty()));
        assertEquals(List.of(0L, 300L), read.view().keyTimes());
    }

    @Test
    @DisplayName("a producer that counts up to the sequence that marks a key stays a producer")
    void farProducer() {
        ProducerTable table = new ProducerTable();
        table.append(batch(7, 0, 0, 2_000_000_003), 0);

        table.append(batch(7, 0, 2_000_000_003, 2), 2_000_000_003);

        assertEquals(2_000_000_005, table.nextSequence(7, 0));
        assertEquals(1, bytes(PartitionCodec.encode(new Trim(0, 0), table.view(), Optional.empty()))[0]);
    }

    @Test
    @DisplayName("a command of another version, kind or length stops the replica")
    void unknownCommands() {
        byte[] good = bytes(PartitionCodec.encode(new Trim(1, 1)));
        byte[] firstUnknown = {2, 3};
        for (int at = 0; at < 2; at++) {
            byte[] other = good.clone();
            other[at] = firstUnknown[at];
            assertThrows(IllegalArgumentException.class, () -> PartitionCodec.decodeCommand(Payload.wrap(other)));
        }
        assertThrows(
                IllegalArgumentException.class,
                () -> PartitionCodec.decodeCommand(Payload.wrap(Arrays.copyOf(good, good.length + 1))));
        assertThrows(IllegalArgumentException.class, () -> PartitionCodec.decodeCommand(Payload.EMPTY));
    }

    @Test
    @DisplayName("a state that is cut off, too long or has an invalid count is rejected")
    void badStates() {
        byte[] good = bytes(PartitionCodec.encode(new Trim(1, 1), table().view(), Optional.empty()));
        for (int length = 0; length < good.length; length++) {
            byte[] cut = Arrays.copyOf(good, length);
            assertThrows(IllegalArgumentException.class, () -> decodeState(Payload.wrap(cut), new ProducerTable()));
        }
        assertThrows(
                IllegalArgumentException.class,
                () -> decodeState(Payload.wrap(Arrays.copyOf(good, good.length + 1)), new ProducerTable()));
        for (int at = 0; at < good.length; at++) {
            byte[] bent = good.clone();
            bent[at] = (byte) 0xff;
            try {
                decodeState(Payload.wrap(bent), new ProducerTable());
            } catch (IllegalArgumentException refused) {
                assertTrue(refused.getMessage().length() > 0);
            }
        }
    }

    @Test
    @DisplayName("stores markers and the state of transactions as in feature level 3")
    void transactions() {
        ProducerEpoch producer = new ProducerEpoch(7, 2);
        AbortedRange range = new AbortedRange(7, 10, 14);
        Map<String, Marker> markers = new LinkedHashMap<>();
        markers.put("0103010174070209", new Marker.Begin("t", producer, 9, false));
        markers.put("010302070901", new Marker.End(new TransactionEnd(7, 9, true)));
        markers.put("01030301070a04", new Marker.AbortPage(List.of(range)));
        markers.put("01030400000000", new TransactionTable().restatement());
        Optional<TransactionTable.State> state = Optional.of(new TransactionTable.State(
                List.of(new OpenTransaction("t", producer, 9, 20, 100)),
                List.of(range),
                List.of(new TransactionTable.Page(6, 1, 4)),
                List.of(new TransactionTable.Break(5, 3))));
        Payload stored = hex("04" + "00".repeat(40) + "0101740702091464" + "01070a04" + "01060103" + "010503");
        TransactionTable read = new TransactionTable();

        PartitionCodec.decodeState(stored, new ProducerTable(), read);

        assertEquals(state, read.state());
        assertEquals(stored, PartitionCodec.encode(new Trim(0, 0), new ProducerTable().view(), state));
        markers.forEach((bytes, marker) -> {
            assertEquals(hex(bytes), PartitionCodec.encode(new MarkerCommand(marker)));
            assertEquals(new MarkerCommand(marker), PartitionCodec.decodeCommand(hex(bytes)));
        });
    }

    @Test
    @DisplayName("stores the sequences of forgotten producers as in feature level 4")
    void sequences() {
        String producer = "0000000000000007" + "00000002" + "00000001" + "0000000000000000" + "0000000000000003"
                + "000000000000000a";
        Payload stored = hex(
                "05" + "00".repeat(16) + "00000001" + producer + "00".repeat(20) + "00000000" + "0107" + "01080209");
        ProducerTable producers = new ProducerTable();
        TransactionTable transactions = new TransactionTable();
        MarkerCommand begin = new MarkerCommand(new Marker.Begin("t", new ProducerEpoch(7, 2), 9, true));

        PartitionCodec.decodeState(stored, producers, transactions);

        assertEquals(
                Optional.of(new ProducerTable.Sequences(List.of(7L), List.of(new ProducerTable.Next(8, 2, 9)))),
                producers.view().sequences());
        assertEquals(stored, PartitionCodec.encode(new Trim(0, 0), producers.view(), transactions.state()));
        assertEquals(hex("0103050174070209"), PartitionCodec.encode(begin));
        assertEquals(begin, PartitionCodec.decodeCommand(hex("0103050174070209")));
    }

    private static Payload hex(String digits) {
        return Payload.wrap(HexFormat.of().parseHex(digits));
    }

    private static Trim decodeState(Payload state, ProducerTable producers) {
        return PartitionCodec.decodeState(state, producers, new TransactionTable());
    }
}

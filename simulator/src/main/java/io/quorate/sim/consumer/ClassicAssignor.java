/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.consumer;

import io.quorate.node.api.ClassicGroupApi.Joined;
import io.quorate.node.api.ClassicGroupApi.Offer;
import io.quorate.raft.Prng;
import io.quorate.raft.log.Payload;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The protocol of the simulated classic members. Metadata and assignments are one byte, with a bit for each partition.
 *
 * @param cooperative whether members keep their partitions in a rebalance, and state them in their metadata
 */
record ClassicAssignor(boolean cooperative) {
    private static final int PARTITIONS = 6;
    static final int ALL = (1 << PARTITIONS) - 1;

    Offer offer(int owned) {
        return new Offer(cooperative ? "cooperative" : "eager", bytesOf(cooperative ? owned : 0));
    }

    private static Payload bytesOf(int partitions) {
        return Payload.wrap(new byte[] {(byte) partitions});
    }

    static int partitionsIn(Payload bytes) {
        return bytes.size() == 0 ? 0 : bytes.toByteArray()[0];
    }

    /** An eager assignment is different each time. A cooperative one holds back what another member still owns. */
    Map<String, Payload> assign(List<Joined> members, Prng prng) {
        Map<String, Payload> assignments = new TreeMap<>();
        int shift = cooperative ? 0 : prng.nextInt(PARTITIONS);
        int owned = members.stream()
                .mapToInt(member -> partitionsIn(member.metadata()))
                .reduce(0, (some, more) -> some | more);
        for (int place = 0; place < members.size(); place++) {
            int wanted = 0;
            for (int partition = place; partition < PARTITIONS; partition += members.size()) {
                wanted |= 1 << ((partition + shift) % PARTITIONS);
            }
            Joined member = members.get(place);
            assignments.put(member.memberId(), bytesOf(wanted & (~owned | partitionsIn(member.metadata()))));
        }
        return assignments;
    }
}

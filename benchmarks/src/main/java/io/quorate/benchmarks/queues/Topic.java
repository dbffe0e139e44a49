/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.queues;

import io.quorate.benchmarks.peers.Contender;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;

/** A topic with one partition, which node 1 leads. Another node would not have compiled a leader's code. */
record Topic(String name, Contender.Client client) {
    static Topic create(Contender nodes) throws ExecutionException, InterruptedException {
        // The others stay meanwhile, because a cluster may choose the node with the fewest leaders.
        List<Contender.Client> others = new ArrayList<>();
        while (true) {
            String name = "jobs-" + System.nanoTime();
            Contender.Client client = nodes.connect(name, 1);
            client.awaitPreferredLeaders();
            if (client.leader() == 1) {
                for (Contender.Client other : others) {
                    other.deleteTopic();
                    other.close();
                }
                return new Topic(name, client);
            }
            others.add(client);
        }
    }
}

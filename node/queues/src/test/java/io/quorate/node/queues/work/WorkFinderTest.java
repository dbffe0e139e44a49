/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.queues.work;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.quorate.node.cluster.queue.QueueCatalog;
import io.quorate.node.replication.group.GroupName;
import java.lang.management.ManagementFactory;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The finder of a queue's work")
class WorkFinderTest {
    @Test
    @DisplayName("gives each call all partitions in another order, without a copy for each")
    void sharedPartitions() {
        Set<GroupName> partitions = new LinkedHashSet<>();
        for (int number = 0; number < QueueCatalog.MAX_PAIRS; number++) {
            partitions.add(new GroupName(number + 1, "jobs", number));
        }
        // It asks no leader until a call has entered.
        WorkFinder finder = new WorkFinder(null, null, "mail");
        finder.setPartitions(partitions);
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();

        long before = threads.getCurrentThreadAllocatedBytes();
        List<List<WorkFinder.Source>> lists =
                Stream.generate(finder::all).limit(WorkLimits.MAX_CALLS).toList();
        long bytes = threads.getCurrentThreadAllocatedBytes() - before;

        assertTrue(bytes < 2 << 20, bytes + " bytes");
        assertEquals(7, lists.get(7).get(0).name.partition());
        assertEquals(partitions.size(), Set.copyOf(lists.get(7)).size());
    }
}

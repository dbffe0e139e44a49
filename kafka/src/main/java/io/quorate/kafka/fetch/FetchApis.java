/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.fetch;

import io.quorate.kafka.topics.Brokers;
import io.quorate.kafka.topics.TopicIds;
import io.quorate.kafka.wire.Apis;
import io.quorate.node.api.Budget;
import io.quorate.node.protocol.port.Protocol;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;

/** Lists the APIs with which clients read records. */
public final class FetchApis {
    /** The heap for the fetch sessions of a node: about 60,000 partitions. Further clients fetch without a session. */
    private static final long SESSION_BYTES = 24 << 20;

    private FetchApis() {}

    public static void addTo(Apis apis, Protocol.Host host) {
        FetchContext context = new FetchContext(
                host.door(),
                host.loop(),
                new TopicIds(host),
                new Brokers(host),
                new Elections(host.loop(), host.door()::topology),
                host.settings().zone(),
                new Budget(SESSION_BYTES));
        apis.add(FetchRequestData.class, 4, 18, request -> request.connection()
                .state(Fetcher.class, connection -> new Fetcher(context, connection))
                .serve(request));
        apis.add(ListOffsetsRequestData.class, 1, 11, new ListOffsets(context)::serve);
        apis.add(OffsetForLeaderEpochRequestData.class, 2, 4, OffsetForLeaderEpoch::serve);
    }
}

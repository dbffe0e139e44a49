/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.queue;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.ClientVerb;
import io.quorate.cli.nodes.ClusterCalls;
import io.quorate.cli.output.TableOutput;
import io.quorate.v1.GetQueueStatusRequest;
import io.quorate.v1.GetQueueStatusResponse;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** A verb that manages one existing queue. */
abstract class AbstractQueueVerb extends ClientVerb {
    @SuppressWarnings("NullAway.Init") // picocli requires a value
    @Parameters(index = "0", paramLabel = "QUEUE")
    String name;

    @Mixin
    final TableOutput output = new TableOutput();

    AbstractQueueVerb(CliContext context) {
        super(context);
    }

    final GetQueueStatusResponse status() {
        try (ClusterCalls calls = new ClusterCalls(clientConfig(), bootstrap().addresses(), timeout())) {
            return calls.inspect(service -> service.getQueueStatus(
                    GetQueueStatusRequest.newBuilder().setQueue(name).build()));
        }
    }
}

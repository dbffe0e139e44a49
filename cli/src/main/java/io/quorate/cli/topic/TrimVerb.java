/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.topic;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ClientVerb;
import io.quorate.cli.base.Confirmation;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.data.PartitionTarget;
import io.quorate.cli.output.Json;
import io.quorate.cli.queue.UnfinishedWork;
import io.quorate.client.Admin.TailInfo;
import io.quorate.client.QuorateClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "trim",
        header = "Delete the records of a partition below an offset, for good.",
        description =
                "Reads below the offset are refused at once. Disk space is freed one segment of the log at a time.")
final class TrimVerb extends ClientVerb {
    @SuppressWarnings("NullAway.Init") // picocli requires a value
    @Parameters(
            paramLabel = "TOPIC[/PARTITION]@OFFSET",
            description = "The first offset to keep, for example orders/3@1200.")
    private String target;

    @Mixin
    private final Confirmation confirmation = new Confirmation();

    @Mixin
    private TopicOutput output = new TopicOutput();

    TrimVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        PartitionTarget partition = PartitionTarget.parse(target);
        if (partition.offset().isEmpty()) {
            throw CliException.usage(
                    "\"" + target + "\" names no offset",
                    "name the first one to keep, for example " + target + "@1200");
        }
        int number;
        TailInfo marks;
        try (QuorateClient client = connectToDestroy()) {
            number = partition.onlyPartition(client);
            long offset = partition.offset().getAsLong();
            TopicPrice price = new TopicPrice(client, partition.topic(), timeout());
            UnfinishedWork work = new UnfinishedWork(clientConfig(), bootstrap().addresses(), timeout());
            confirmation.require(terminal(), work.addTo(price.ofTrim(number, offset), partition.topic()));
            marks = client.admin().trim(partition.topic(), number, offset);
        }
        terminal()
                .println(
                        output.isJson()
                                ? Json.write(Json.object(
                                        "topic", partition.topic(),
                                        "partition", number,
                                        "lowWatermark", marks.lowWatermark(),
                                        "highWatermark", marks.highWatermark()))
                                : "trimmed " + partition.topic() + "/" + number + ": it now begins at offset "
                                        + marks.lowWatermark() + ", and the next record gets offset "
                                        + marks.highWatermark());
        return ExitCode.OK;
    }
}

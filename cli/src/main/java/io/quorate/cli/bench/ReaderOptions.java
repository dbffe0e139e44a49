/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.bench;

import io.quorate.cli.base.CliException;
import io.quorate.client.ClientConfig;
import io.quorate.client.measure.Readers;
import io.quorate.client.measure.Source;
import java.util.Set;
import picocli.CommandLine.Option;

/** The options of {@code bench} that say who reads the topic. */
final class ReaderOptions {
    /** Each reader has a client with buffers of its own, and all must fit into a heap of 1 GiB. */
    private static final int MAX_READERS = 50;

    @Option(
            names = "--readers",
            paramLabel = "N",
            defaultValue = "0",
            description = "So many readers, at most " + MAX_READERS + ", follow the topic, each with its own "
                    + "connections. In the closed loop, a record is in flight until all of them have it.")
    private int count;

    @Option(
            names = "--from-start",
            description = "Append only --records records. Then measure the readers, which read the topic from its "
                    + "start again and again.")
    private boolean fromStart;

    @Option(
            names = "--discard",
            description = "The readers skip the bytes of the records, which leaves the processors to the nodes. "
                    + "For one partition.")
    private boolean discards;

    void check() {
        if (count < 0 || count > MAX_READERS) {
            throw CliException.usage("--readers " + count + " is not 0 to " + MAX_READERS, "for example 20");
        }
        if (count == 0 && (fromStart || discards)) {
            throw CliException.usage("--from-start and --discard need readers", "add --readers 1");
        }
    }

    void check(String topic, Set<Integer> partitions) {
        if (discards && partitions.size() > 1) {
            throw CliException.usage(
                    "--discard reads one partition, and " + topic + " has " + partitions.size(),
                    "name one: " + topic + "/0");
        }
    }

    boolean hasAny() {
        return count > 0;
    }

    boolean isFromStart() {
        return fromStart;
    }

    /** Starts the readers that run beside the writer. There may be none. */
    Readers startFollowing(ClientConfig config, String topic, Set<Integer> partitions) {
        return start(fromStart ? 0 : count, config, topic, partitions);
    }

    Readers startFromStart(ClientConfig config, String topic, Set<Integer> partitions) {
        return start(count, config, topic, partitions);
    }

    private Readers start(int readers, ClientConfig config, String topic, Set<Integer> partitions) {
        return Readers.start(
                readers,
                () -> discards
                        ? Source.discarding(config, topic, partitions.iterator().next(), !fromStart)
                        : Source.decoding(config, topic, partitions, !fromStart),
                config.requestTimeout());
    }

    /** The readers in words, for the report. */
    String describe() {
        return count
                + (count == 1 ? " reader " : " readers ")
                + (fromStart ? "from the start" : "following")
                + (discards ? ", discarding" : "");
    }
}

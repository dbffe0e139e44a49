/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.bench;

import io.quorate.cli.base.CliException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code bench} that make it write in transactions. */
final class TransactionOptions {
    /** The run keeps the answers to all records of a transaction until its end. */
    private static final int MAX_RECORDS = 1_000_000;

    private static final int VERIFIED_ABORT_EVERY = 5;

    @Option(
            names = "--transaction",
            paramLabel = "N",
            description = "Write in transactions of N records, one at a time, each over all partitions. Latency counts"
                    + " until the commit. --verify then also looks for aborted reads and torn transactions.")
    private @Nullable Integer records;

    @Option(
            names = "--abort-every",
            paramLabel = "N",
            description = "Abort every Nth transaction; 0: none. Default: " + VERIFIED_ABORT_EVERY
                    + " with --verify, else 0.")
    private @Nullable Integer abortEvery;

    /** Empty without transactions. */
    Optional<TransactionLoad> load(Load load, boolean verifies, boolean hasReaders) {
        if (records == null) {
            if (abortEvery != null) {
                throw CliException.usage("--abort-every needs transactions", "add --transaction 10");
            }
            return Optional.empty();
        }
        if (records < 1 || records > MAX_RECORDS) {
            throw CliException.usage("--transaction " + records + " is not 1 to " + MAX_RECORDS, "for example 10");
        }
        if (abortEvery != null && abortEvery < 0) {
            throw CliException.usage("--abort-every " + abortEvery + " is negative", "for example 5, or 0 for none");
        }
        if (hasReaders) {
            throw CliException.usage("--transaction measures no readers", "leave out --readers");
        }
        int byDefault = verifies ? VERIFIED_ABORT_EVERY : 0;
        return Optional.of(new TransactionLoad(load, records, abortEvery == null ? byDefault : abortEvery));
    }
}

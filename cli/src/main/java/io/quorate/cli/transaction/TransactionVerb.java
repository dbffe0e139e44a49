/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.transaction;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ClientVerb;
import io.quorate.cli.base.Confirmation;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.base.Verb;
import io.quorate.cli.base.VerbGroup;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.TableOutput;
import io.quorate.cli.output.TextOutput;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.transaction.TransactionInfo;
import io.quorate.client.transaction.Transactions;
import io.quorate.node.transactions.status.TransactionDiagnosis;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "transaction", header = "List, describe and abort transactions.", synopsisSubcommandLabel = "VERB")
public final class TransactionVerb extends VerbGroup {
    public TransactionVerb(CliContext context) {
        super(context, "quorate transaction --help lists them");
    }

    @Override
    public List<Verb> subverbs() {
        return List.of(new ListVerb(context), new DescribeVerb(context), new AbortVerb(context));
    }

    @Command(
            name = "list",
            aliases = "ls",
            header = "List the transactions that are open or ending.",
            description = "The columns are transactional id, state, age, time-out, partitions and user.")
    static final class ListVerb extends ClientVerb {
        @Option(names = "--all", description = "Also the other transactional ids, with their last outcome.")
        private boolean all;

        @Mixin
        private final TableOutput output = new TableOutput();

        ListVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            List<TransactionInfo> found;
            try (QuorateClient client = connect()) {
                found = all
                        ? client.transactions().list()
                        : client.transactions().listUnfinished();
            }
            if (output.isJson()) {
                terminal()
                        .println(Json.write(Json.object(
                                "transactions",
                                found.stream().map(TransactionOutput::json).toList())));
            } else {
                output.format(terminal()).print(terminal(), TransactionOutput.table(found));
            }
            return ExitCode.OK;
        }
    }

    @Command(name = "describe", header = "Show the open transaction of a transactional id, or else its last one.")
    static final class DescribeVerb extends ClientVerb {
        @SuppressWarnings("NullAway.Init") // picocli requires a value
        @Parameters(index = "0", paramLabel = "TRANSACTION", description = "The transactional id.")
        private String name;

        @Mixin
        private final TextOutput output = new TextOutput();

        DescribeVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            TransactionInfo found;
            try (QuorateClient client = connect()) {
                found = client.transactions().describe(name);
            }
            (output.isJson() ? List.of(Json.write(TransactionOutput.json(found))) : TransactionOutput.lines(found))
                    .forEach(terminal()::println);
            return ExitCode.OK;
        }
    }

    @Command(
            name = "abort",
            header = "Abort the open transaction of a transactional id, in all of its partitions.",
            description = "Its records and offsets are discarded for good, and its producer's commit fails."
                    + " Flink loses these records if their checkpoint is complete.")
    static final class AbortVerb extends ClientVerb {
        @SuppressWarnings("NullAway.Init") // picocli requires a value
        @Parameters(index = "0", paramLabel = "TRANSACTION", description = "The transactional id.")
        private String name;

        @Mixin
        private final Confirmation confirmation = new Confirmation();

        @Mixin
        private final TextOutput output = new TextOutput();

        AbortVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            TransactionInfo aborted;
            try (QuorateClient client = connectToDestroy()) {
                confirmation.require(terminal(), List.of(price(client.transactions())));
                aborted = client.transactions().abort(name);
            }
            terminal()
                    .println(
                            output.isJson()
                                    ? Json.write(TransactionOutput.json(aborted))
                                    : "aborted transaction " + TransactionDiagnosis.quoted(name));
            return ExitCode.OK;
        }

        private String price(Transactions transactions) {
            String change =
                    "this discards the records of transaction " + TransactionDiagnosis.quoted(name) + ", for good";
            TransactionInfo open;
            try {
                open = transactions.describe(name);
            } catch (QuorateException e) {
                if (e.kind() != QuorateException.Kind.PERMISSION_DENIED) {
                    throw e;
                }
                return change + "; this user may not describe it";
            }
            // Without this refusal, the abort could hit a transaction that begins meanwhile.
            if (open.state() != TransactionInfo.State.OPEN) {
                throw CliException.precondition(
                        "INVALID_TRANSACTION_STATE",
                        "transaction " + TransactionDiagnosis.quoted(name) + " is not open, but "
                                + TransactionOutput.state(open),
                        "quorate transaction list shows the open ones");
            }
            return change + "; it has been open for " + TransactionOutput.age(open) + ", in "
                    + TransactionOutput.partitions(open);
        }
    }
}

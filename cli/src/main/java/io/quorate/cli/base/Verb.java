/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.base;

import io.quorate.cli.output.Terminal;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Option;

/** A verb of the command. Returns an {@link ExitCode}, or throws a {@link CliException}. */
public abstract class Verb implements Callable<Integer> {
    protected final CliContext context;

    @SuppressWarnings("UnusedVariable") // picocli handles this option itself
    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help.")
    private boolean help;

    @SuppressWarnings("UnusedVariable") // picocli handles this option itself
    @Option(
            names = {"-v", "--verbose"},
            description = "Show the log, and the stack traces of errors, on standard error.")
    private boolean verbose;

    protected Verb(CliContext context) {
        this.context = context;
    }

    /** The verbs below this one, in the order of the help. */
    public List<Verb> subverbs() {
        return List.of();
    }

    protected final Terminal terminal() {
        return context.terminal();
    }

    public final boolean verbose() {
        return verbose;
    }
}

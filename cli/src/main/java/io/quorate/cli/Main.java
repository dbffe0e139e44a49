/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.NativeCode;
import java.util.Arrays;
import java.util.List;

/** The {@code quorate} command. */
public final class Main {
    private Main() {}

    public static void main(String[] arguments) {
        CliContext context = CliContext.ofProcess();
        // Log lines and stack traces quote users' text too.
        System.setErr(context.terminal().err());
        Logging.prepare(List.of(arguments), context.environment());
        NativeCode.prepareForCommand(context);
        System.exit(run(context, arguments));
    }

    /** Runs one command, and returns its exit code. Everything is printed to the terminal of the context. */
    public static int run(CliContext context, String... arguments) {
        CommandTree tree = new CommandTree(context, Arrays.asList(arguments));
        return tree.run();
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.data;

import io.quorate.cli.output.Terminal;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that the resets of groups and of queues share. */
public final class ResetOptions {

    @Option(
            names = "--to",
            paramLabel = "start|end|OFFSET|TIME|AGO",
            description = "Where it goes on, as in read --from.")
    private @Nullable String to;

    @Option(names = "--dry-run", description = "Only show the new offsets. This works while it is in use.")
    private boolean dryRun;

    public ResetTargets targets(List<String> arguments, Terminal terminal) {
        return ResetTargets.parse(arguments, to, terminal);
    }

    public boolean isDryRun() {
        return dryRun;
    }

    /** Call it after the new offsets are printed. */
    public void noteDryRun(Terminal terminal) {
        if (dryRun) {
            terminal.flush();
            terminal.error("dry run: nothing was changed");
        }
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.output;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option {@code --output} of verbs that print a table. */
public final class TableOutput {
    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            description = "table, plain or json. Default: table on a terminal, else plain.")
    private @Nullable OutputFormat format;

    public OutputFormat format(Terminal terminal) {
        if (format != null) {
            return format;
        }
        return terminal.outIsTty() ? OutputFormat.TABLE : OutputFormat.PLAIN;
    }

    public boolean isJson() {
        return format == OutputFormat.JSON;
    }

    /** Prints a result in the chosen one of its two forms. */
    public void print(Terminal terminal, Table table, Object json) {
        if (isJson()) {
            terminal.println(Json.write(json));
        } else {
            format(terminal).print(terminal, table);
        }
    }
}

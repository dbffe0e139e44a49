/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.output.Terminal;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import picocli.CommandLine.Model.CommandSpec;

/** Gives tests in other packages picocli's model of the command. */
public final class AllVerbs {
    private AllVerbs() {}

    public static CommandSpec model() {
        PrintStream nowhere = new PrintStream(OutputStream.nullOutputStream(), true, StandardCharsets.UTF_8);
        Terminal terminal = new Terminal(InputStream.nullInputStream(), nowhere, nowhere, false, false, false);
        return CommandTree.build(new CliContext(terminal, Map.of(), Path.of(".")))
                .getCommandSpec();
    }
}

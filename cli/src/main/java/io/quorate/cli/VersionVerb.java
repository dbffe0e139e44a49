/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.base.Verb;
import io.quorate.cli.base.Version;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.TextOutput;
import io.quorate.node.server.ServerVersion;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(name = "version", header = "Show the version and commit of this command, and the version of its Java.")
final class VersionVerb extends Verb {
    @Mixin
    private final TextOutput output = new TextOutput();

    VersionVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        String java = Runtime.version().toString();
        String commit = ServerVersion.commit();
        if (output.isJson()) {
            terminal().println(Json.write(Json.object("version", Version.current(), "java", java, "commit", commit)));
        } else {
            terminal()
                    .println("quorate " + Version.current() + " · Java " + java
                            + (commit.isEmpty() ? "" : " · commit " + commit));
        }
        return ExitCode.OK;
    }
}

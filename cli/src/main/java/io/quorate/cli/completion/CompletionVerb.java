/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.completion;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.base.Verb;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
        name = "completion",
        header = "Print a completion script for your shell.",
        description = {
            "The script completes verbs, options and files. For topics, partitions and nodes it asks the cluster.",
            "A release has these scripts in completions/, to be copied into the directory of your shell."
        },
        footer = {
            "",
            "bash: source <(quorate completion bash)",
            "zsh:  source <(quorate completion zsh)",
            "fish: quorate completion fish | source"
        })
public final class CompletionVerb extends Verb {
    private static final String TABLE = "@TABLE@";
    private static final String FUNCTIONS = "@FUNCTIONS@";

    enum Shell {
        BASH,
        ZSH,
        FISH
    }

    @SuppressWarnings("NullAway.Init") // picocli requires a value
    @Parameters(paramLabel = "bash|zsh|fish")
    private Shell shell;

    @SuppressWarnings("NullAway.Init") // picocli sets it
    @Spec
    private CommandSpec spec;

    public CompletionVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        String table = String.join("\n", CompletionTable.of(spec.root().commandLine()));
        String script = resource(shell.name().toLowerCase(Locale.ROOT))
                .replace(FUNCTIONS, resource("sh").strip())
                .replace(TABLE, table);
        byte[] bytes = script.getBytes(StandardCharsets.UTF_8);
        terminal().write(bytes, 0, bytes.length);
        return ExitCode.OK;
    }

    private static String resource(String extension) {
        try (InputStream in = CompletionVerb.class.getResourceAsStream("completion." + extension)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

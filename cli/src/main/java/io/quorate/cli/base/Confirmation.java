/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.base;

import io.quorate.cli.output.Terminal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Option;

/** Says what a change destroys before it is made. A person who has typed the command is asked; a script goes on. */
public final class Confirmation {
    /** Longer than each answer that means yes. */
    private static final int MAX_ANSWER_CHARS = 16;

    @Option(
            names = {"-y", "--yes"},
            description = "Do not ask before something is deleted. A script is never asked.")
    private boolean given;

    /**
     * @param price one sentence for each thing that the change destroys; empty if it destroys nothing
     * @throws CliException unless the change may be made
     */
    public void require(Terminal terminal, List<String> price) {
        require(terminal, price, "nothing was changed");
    }

    /** @param ifDeclined the state in which the command then ends */
    public void require(Terminal terminal, List<String> price, String ifDeclined) {
        price.forEach(sentence -> terminal.error("warning: " + sentence));
        if (price.isEmpty() || given || !terminal.isTyped()) {
            return;
        }
        terminal.err().print("Go on? [y/N] ");
        terminal.err().flush();
        if (!answer(terminal).matches("(?i)y|yes")) {
            throw CliException.precondition("NOT_CONFIRMED", ifDeclined, "answer y, or add --yes");
        }
    }

    /** Such as "1 record" or "4,000 records". */
    public static String count(long number, String noun) {
        return String.format(Locale.ROOT, "%,d %s%s", number, noun, number == 1 ? "" : "s");
    }

    private static String answer(Terminal terminal) {
        StringBuilder line = new StringBuilder();
        try {
            int next;
            while ((next = terminal.in().read()) >= 0 && next != '\n') {
                if (line.length() < MAX_ANSWER_CHARS) {
                    line.append((char) next);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return line.toString().strip();
    }
}

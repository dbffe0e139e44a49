/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.input;

import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.output.Json;

/** A file is malformed or ambiguous. The message is worded to follow "line N". */
public final class BadInputException extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private static final int LONGEST_QUOTE = 80;

    private final long line;
    private final String cure;

    public BadInputException(long line, String problem, String cure) {
        super(problem);
        this.line = line;
        this.cure = cure;
    }

    /** The beginning of a text of the file, for a message. */
    static String quote(String text) {
        return Json.write(text.length() <= LONGEST_QUOTE ? text : text.substring(0, LONGEST_QUOTE) + "…");
    }

    public CliException in(String file) {
        return new CliException(
                ExitCode.USAGE, "BAD_INPUT", "line " + line + " of " + file + " " + getMessage(), cure, this);
    }
}

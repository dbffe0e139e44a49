/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.input;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The records of one file. */
public interface RecordSource {
    /**
     * The next record; null at the end.
     *
     * @throws BadInputException if the file is malformed or ambiguous
     */
    @Nullable
    InputRecord next() throws IOException;
}

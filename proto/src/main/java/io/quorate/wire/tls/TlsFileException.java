/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire.tls;

import java.nio.file.Path;

/** Thrown for a certificate or key that cannot be used. The message names the file and the cure, and shows no key. */
public final class TlsFileException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    /** For a file whose name must not be shown. */
    TlsFileException(String message) {
        super(message);
    }

    /** @param problem continues the sentence that begins with the file's name */
    public TlsFileException(Path file, String problem) {
        super(file + " " + problem);
    }

    public TlsFileException(Path file, String problem, Throwable cause) {
        super(file + " " + problem, cause);
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.server;

/** Thrown when the server cannot start. No part of it keeps running. The message says what to change. */
public final class ServerStartException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    ServerStartException(String message) {
        super(message);
    }

    public ServerStartException(String message, Throwable cause) {
        super(message, cause);
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.token;

import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Keeps a token, and replaces it in the middle of its life. Failures count only when it has expired. Thread-safe. */
final class RenewedToken implements Supplier<String> {
    private static final long RETRY_MILLIS = 5_000;

    /** The times are those of this machine's clock, which also runs while the machine sleeps. */
    record Token(String value, long renewMs, long expiresMs) {
        static final Token NONE = new Token("", 0, 0);

        static Token lasting(String value, long nowMs, long millis) {
            return new Token(value, nowMs + millis / 2, nowMs + millis);
        }

        @Override
        public String toString() {
            return "Token";
        }
    }

    private final Supplier<Token> source;
    private final LongSupplier clock;
    private Token token;
    private long nextMs;
    private Consumer<String> notes = note -> {};

    /** Whether a valid token was handed out since the last note. */
    private boolean owesNote;

    RenewedToken(Token first, Supplier<Token> source, LongSupplier clock) {
        this.source = source;
        this.clock = clock;
        this.token = first;
        this.nextMs = first.renewMs();
    }

    /** The client of a running command only logs a failure, and the cluster then says no more than "expired". */
    synchronized RenewedToken explainingTo(Consumer<String> reader) {
        notes = reader;
        return this;
    }

    @Override
    public synchronized String get() {
        if (clock.getAsLong() >= nextMs) {
            try {
                token = source.get();
                nextMs = token.renewMs();
            } catch (LoginFailure failure) {
                nextMs = clock.getAsLong() + RETRY_MILLIS;
                if (clock.getAsLong() >= token.expiresMs()) {
                    if (owesNote) {
                        notes.accept("note: the token has expired, and its renewal fails: " + failure.getMessage());
                    }
                    owesNote = false;
                    throw failure;
                }
            }
        }
        owesNote |= clock.getAsLong() < token.expiresMs();
        return token.value();
    }
}

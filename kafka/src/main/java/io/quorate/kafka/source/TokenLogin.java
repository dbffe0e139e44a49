/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.source;

import io.quorate.wire.text.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerToken;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerTokenCallback;
import org.jspecify.annotations.Nullable;

/** Gives Kafka's client the token in a file. It reads the file at each login, so a renewed token ends no connection. */
public final class TokenLogin implements AuthenticateCallbackHandler {
    /** The setting of the client that names the file. */
    static final String FILE = "quorate.token.file";

    private String file = "";

    @Override
    public void configure(Map<String, ?> settings, String mechanism, List<AppConfigurationEntry> entries) {
        file = String.valueOf(settings.get(FILE));
    }

    @Override
    public void handle(Callback[] callbacks) throws IOException, UnsupportedCallbackException {
        for (Callback callback : callbacks) {
            if (!(callback instanceof OAuthBearerTokenCallback wanted)) {
                throw new UnsupportedCallbackException(callback);
            }
            wanted.token(new Token(read(Path.of(file))));
        }
    }

    @Override
    public void close() {}

    /** The form is that of RFC 6750. */
    static String read(Path file) throws IOException {
        String token = TextFile.decodeLeniently(SourceFile.bytesOf(file)).strip();
        if (!token.matches("[A-Za-z0-9._~+/-]+=*")) {
            throw new IOException(file + " has no bearer token; it must hold only the token, on one line");
        }
        return token;
    }

    /** A client sends only the value. */
    private record Token(String value) implements OAuthBearerToken {
        @Override
        public Set<String> scope() {
            return Set.of();
        }

        @Override
        public long lifetimeMs() {
            return Long.MAX_VALUE;
        }

        @Override
        public String principalName() {
            return "";
        }

        @Override
        public @Nullable Long startTimeMs() {
            return null;
        }

        @Override
        public String toString() {
            return "a token";
        }
    }
}

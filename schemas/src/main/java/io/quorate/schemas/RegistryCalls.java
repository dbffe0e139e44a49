/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.schemas;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Throwables;
import io.quorate.node.config.SchemasConfig;
import io.quorate.node.protocol.schemas.SchemaException;
import io.quorate.node.protocol.schemas.SchemaException.Kind;
import io.quorate.wire.text.TextFile;
import io.quorate.wire.tls.TlsFileException;
import io.quorate.wire.tls.Trust;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.BufferOverflowException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Gets JSON from the one configured registry. It follows no redirect, and uses no proxy. Each call reads the files again,
 * because they are renewed. No message quotes an answer, which might repeat the login. One thread at a time.
 */
final class RegistryCalls {
    /** Room for the largest schema with its escapes. */
    private static final int MAX_BODY_BYTES = 2 * Limits.SCHEMA_CHARS;

    private static final int MAX_LOGIN_BYTES = 16 << 10;

    /** The API has codes such as 40401 for a missing subject. A wrong path gets a plain 404. */
    private static final Pattern NOT_FOUND_CODE = Pattern.compile("\"error_code\"\\s*:\\s*404\\d\\d");

    private static final String OTHER_API = "; is this the URL of Confluent's API?";

    private record Client(List<X509Certificate> authorities, HttpClient http) {}

    private final SchemasConfig config;
    private final String base;
    private @Nullable Client client;

    RegistryCalls(SchemasConfig config) {
        this.config = config;
        this.base = config.registry().toString().replaceFirst("/+$", "");
    }

    /**
     * Returns an answer that has a schema.
     *
     * @param path percent-encoded
     * @param wanted names what the path stands for
     */
    JsonNode get(String path, String wanted, Duration timeout) {
        JsonNode answer = json(path, wanted, timeout);
        if (!answer.path("schema").isTextual()) {
            throw failure(Kind.UNAVAILABLE, "answers with no schema" + OTHER_API);
        }
        return answer;
    }

    JsonNode json(String path, String wanted, Duration timeout) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(base + path))
                .header("Accept", "application/vnd.schemaregistry.v1+json, application/json");
        config.loginFile().ifPresent(file -> request.header("Authorization", loginIn(file)));
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        int status = send(request.build(), body, timeout);
        if (status == 404) {
            boolean isOfApi = NOT_FOUND_CODE.matcher(body.toString(UTF_8)).find();
            throw failure(Kind.NOT_FOUND, "has no " + wanted + (isOfApi ? "" : OTHER_API));
        } else if (status == 401) {
            throw failure(Kind.DENIED, config.loginFile().isPresent() ? "refuses the login" : "needs a login");
        } else if (status == 403) {
            throw failure(Kind.DENIED, "denies the " + wanted + " to this login");
        } else if (status / 100 == 3) {
            throw failure(Kind.UNAVAILABLE, "redirects, which is not followed; name the address that it means");
        } else if (status != 200) {
            Kind kind =
                    switch (status) {
                        case 400, 414, 422 -> Kind.INVALID;
                        case 500 -> Kind.FAILED;
                        default -> Kind.UNAVAILABLE;
                    };
            throw failure(kind, "answers with status " + status + " for the " + wanted);
        }
        try {
            return JsonText.parseSchema(body.toString(UTF_8));
        } catch (IOException malformed) {
            throw failure(Kind.UNAVAILABLE, "answers with no JSON" + OTHER_API);
        }
    }

    private int send(HttpRequest request, ByteArrayOutputStream body, Duration timeout) {
        CompletableFuture<HttpResponse<Void>> response = http().sendAsync(
                        request,
                        HttpResponse.BodyHandlers.ofByteArrayConsumer(part -> part.ifPresent(bytes -> {
                            if (body.size() + bytes.length > MAX_BODY_BYTES) {
                                throw new BufferOverflowException();
                            }
                            body.writeBytes(bytes);
                        })));
        try {
            return response.get(timeout.toNanos(), TimeUnit.NANOSECONDS).statusCode();
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
            throw failure(Kind.UNAVAILABLE, "was not waited for");
        } catch (TimeoutException late) {
            throw failure(Kind.UNAVAILABLE, "has not answered in time");
        } catch (ExecutionException failed) {
            throw explained(failed);
        } finally {
            response.cancel(true);
        }
    }

    private SchemaException explained(ExecutionException failed) {
        for (Throwable cause : Throwables.getCausalChain(failed)) {
            if (cause instanceof BufferOverflowException) {
                return failure(Kind.INVALID, "has sent more than " + MAX_BODY_BYTES + " bytes, which is the limit");
            } else if (cause instanceof UnresolvedAddressException) {
                return failure(Kind.UNAVAILABLE, "has a host name that DNS does not know");
            } else if (cause instanceof CertificateException) {
                return failure(
                        Kind.DENIED,
                        "has a certificate that is expired, is for another host, or has an unknown authority");
            }
        }
        return failure(
                Kind.UNAVAILABLE,
                "cannot be reached ("
                        + Throwables.getRootCause(failed).getClass().getSimpleName() + ")");
    }

    private SchemaException failure(Kind kind, String problem) {
        return new SchemaException(kind, "the schema registry at " + base + " " + problem);
    }

    /** A user may have put the login itself in the place of its file, so no message has the path. */
    private static String loginIn(Path file) {
        String line;
        try {
            line = TextFile.decodeLeniently(TextFile.bytesOf(file, MAX_LOGIN_BYTES))
                    .strip();
        } catch (IOException unreadable) {
            throw new SchemaException(
                    Kind.DENIED,
                    "the file with the schema registry's login cannot be read ("
                            + unreadable.getClass().getSimpleName() + ")");
        }
        if (line.matches("Bearer \\p{Graph}+")) {
            return line;
        } else if (line.matches("[^:\\p{Cntrl}]+:\\P{Cntrl}*")) {
            return "Basic " + Base64.getEncoder().encodeToString(line.getBytes(UTF_8));
        }
        throw new SchemaException(
                Kind.DENIED,
                "the file with the schema registry's login must have one line: name:password, or Bearer TOKEN");
    }

    private HttpClient http() {
        try {
            List<X509Certificate> authorities = config.caFile()
                    .map(file -> Trust.authoritiesIn(file, Optional.empty()))
                    .orElse(List.of());
            if (client == null || !client.authorities().equals(authorities)) {
                HttpClient.Builder http = HttpClient.newBuilder()
                        .version(HttpClient.Version.HTTP_1_1)
                        .followRedirects(HttpClient.Redirect.NEVER)
                        .proxy(HttpClient.Builder.NO_PROXY)
                        .connectTimeout(Registry.TIMEOUT.multipliedBy(2));
                if (!authorities.isEmpty()) {
                    SSLContext tls = SSLContext.getInstance("TLS");
                    tls.init(null, new TrustManager[] {Trust.of(authorities)}, null);
                    http.sslContext(tls);
                }
                client = new Client(authorities, http.build());
            }
            return client.http();
        } catch (GeneralSecurityException | TlsFileException unusable) {
            throw new SchemaException(
                    Kind.DENIED,
                    "the authorities of the schema registry are unusable: " + unusable.getMessage(),
                    unusable);
        }
    }
}

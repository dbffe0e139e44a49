/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.token;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.node.protocol.http.json.FlatJson;
import io.quorate.wire.tls.Pem;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;

/**
 * Calls an issuer of OpenID Connect as a public client. All methods throw {@link LoginFailure}.
 *
 * @param url    of the issuer, as in the claim {@code iss}
 * @param caFile empty: the public authorities
 */
public record IssuerClient(String url, String clientId, String caFile) {
    private static final int MAX_BODY_BYTES = 256 << 10;
    private static final int TIMEOUT_MILLIS = 10_000;

    /** Asks the issuer itself for its endpoints, so that no cluster can name another place for the refresh token. */
    FlatJson discover() {
        String address = url.replaceFirst("/$", "") + "/.well-known/openid-configuration";
        FlatJson answer = send(address, "");
        if (!answer.text("issuer").equals(url)) {
            throw LoginFailure.refused(
                    address + " does not describe the issuer " + url, "the cluster's administrator corrects its URL");
        }
        return answer;
    }

    /** @param fields names and values in turn */
    FlatJson post(String endpoint, String... fields) {
        StringBuilder form = new StringBuilder("client_id=" + URLEncoder.encode(clientId, UTF_8));
        for (int at = 0; at < fields.length; at += 2) {
            form.append('&').append(fields[at]).append('=').append(URLEncoder.encode(fields[at + 1], UTF_8));
        }
        return send(endpoint, form.toString());
    }

    LoginFailure refusalIn(FlatJson answer, String hint) {
        String why = (answer.text("error") + ": " + answer.text("error_description")).replaceFirst(": $", "");
        return LoginFailure.refused(url + (why.isEmpty() ? " has sent no token" : " refuses: " + why), hint);
    }

    private FlatJson send(String address, String form) {
        try {
            HttpsURLConnection call =
                    (HttpsURLConnection) secure(address).toURL().openConnection();
            if (!caFile.isEmpty()) {
                call.setSSLSocketFactory(trusting(Path.of(caFile)));
            }
            call.setInstanceFollowRedirects(false);
            call.setConnectTimeout(TIMEOUT_MILLIS);
            call.setReadTimeout(TIMEOUT_MILLIS);
            call.setRequestProperty("Accept", "application/json");
            if (!form.isEmpty()) {
                call.setDoOutput(true);
                call.getOutputStream().write(form.getBytes(UTF_8));
            }
            int status = call.getResponseCode();
            if (status >= 500 || status == 429) {
                throw new IOException("it answers with status " + status);
            }
            try (InputStream body = status < 400 ? call.getInputStream() : call.getErrorStream()) {
                return new FlatJson(body == null ? "" : new String(body.readNBytes(MAX_BODY_BYTES), UTF_8));
            }
        } catch (IllegalArgumentException | GeneralSecurityException e) {
            throw LoginFailure.refused(url + " cannot be called: " + e.getMessage(), "");
        } catch (IOException e) {
            throw e.getCause() instanceof CertificateException
                    ? LoginFailure.refused(
                            "the certificate of " + url + " is not trusted, or is for another host",
                            "quorate login --issuer-ca-file FILE names its authority")
                    : LoginFailure.unavailable(url + " cannot be reached: " + e.getMessage());
        }
    }

    private static URI secure(String address) {
        if (!address.startsWith("https://")) {
            throw new IllegalArgumentException("\"" + address + "\" is no HTTPS URL");
        }
        return URI.create(address);
    }

    private static SSLSocketFactory trusting(Path file) throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        for (X509Certificate authority : Pem.certificates(file)) {
            store.setCertificateEntry("authority-" + store.size(), authority);
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, trust.getTrustManagers(), null);
        return tls.getSocketFactory();
    }
}

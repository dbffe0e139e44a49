/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.token;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.node.cluster.security.issuer.KeyFetch;
import io.quorate.node.cluster.security.issuer.LoginClient;
import io.quorate.v1.IssuerAnswer;
import io.quorate.v1.IssuerForm;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URLDecoder;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Lets a person log in with a browser on this machine, which brings the code to a port on loopback (RFC 8252). */
public final class CodeFlow {
    private static final String ANY_PORT = "http://127.0.0.1/";
    private static final int WAIT_MINUTES = 10;

    /** Browsers open connections on which they send nothing. */
    private static final int READ_MILLIS = 2_000;

    /** The browser also sends the cookies of other programs on localhost. */
    private static final int MAX_HEAD_BYTES = 64 << 10;

    private static final Pattern REQUEST = Pattern.compile("GET [^ ?]*+\\?(\\S*+) HTTP/");

    private CodeFlow() {}

    /**
     * @param say gets the instructions for the person
     * @throws LoginFailure if the person or the issuer refuses, or no browser comes back
     */
    public static Session run(IssuerClient issuer, Consumer<String> say) {
        String endpoint = issuer.settings().getEndpoints().getAuthorization();
        if (!KeyFetch.isUrl(endpoint)) {
            throw LoginFailure.refused(
                    issuer.url() + " has no page for logins", "--token-command works with any issuer");
        }
        String wanted = issuer.settings().getRedirectUri().isEmpty()
                ? ANY_PORT
                : issuer.settings().getRedirectUri();
        int port = LoginClient.portOf(wanted)
                .orElseThrow(() ->
                        LoginFailure.refused("the cluster wants the code at " + wanted, LoginClient.REDIRECT_RULE));
        String verifier = newSecret();
        String state = newSecret();
        String redirectUri;
        Map<String, String> answer;
        try (ServerSocket server = new ServerSocket(port, 0, InetAddress.getByAddress(new byte[] {127, 0, 0, 1}))) {
            int bound = server.getLocalPort();
            redirectUri = port > 0 ? wanted : wanted.replaceFirst("^http://[^/]+", "$0:" + bound);
            Map<String, String> query = issuer.client()
                    .fieldsOf(challengeFor(verifier, issuer)
                            .setRedirectUri(redirectUri)
                            .build());
            query.put("response_type", "code");
            query.put("state", state);
            say.accept("open " + linkTo(endpoint, query));
            say.accept("a browser on another machine needs ssh -L " + bound + ":127.0.0.1:" + bound + " to this one");
            answer = await(server, state);
        } catch (SocketTimeoutException late) {
            throw LoginFailure.refused(
                    "no browser has come back within " + WAIT_MINUTES + " minutes",
                    "the issuer's page may say why; the client needs the redirect URI " + wanted);
        } catch (IOException e) {
            throw LoginFailure.refused(
                    "the command cannot wait at " + wanted + ": " + e.getMessage(),
                    "end the program that has this port");
        }
        return redeem(
                issuer,
                answer,
                IssuerForm.newBuilder().setCodeVerifier(verifier).setRedirectUri(redirectUri));
    }

    private static String linkTo(String endpoint, Map<String, String> query) {
        return endpoint + (endpoint.contains("?") ? "&" : "?") + LoginClient.encode(query);
    }

    private static Session redeem(IssuerClient issuer, Map<String, String> answer, IssuerForm.Builder form) {
        // One issuer could send the browser on to another, to get hold of that one's code (RFC 9207).
        if (!answer.getOrDefault("iss", issuer.url()).equals(issuer.url())) {
            throw LoginFailure.refused("the browser comes back from another issuer than " + issuer.url(), "");
        }
        String code = answer.getOrDefault("code", "");
        if (code.isEmpty()) {
            IssuerAnswer refusal = LoginClient.refusal(
                    form.build(), answer.getOrDefault("error", ""), answer.getOrDefault("error_description", ""));
            throw issuer.refusalIn(refusal, Session.AGAIN);
        }
        return Session.first(
                issuer,
                issuer.post(
                        form.setGrantType(LoginClient.CODE_GRANT).setCode(code).build()));
    }

    static String newSecret() {
        return UUID.randomUUID() + "." + UUID.randomUUID();
    }

    /** Begins the first form of a login, with PKCE (RFC 7636). */
    static IssuerForm.Builder challengeFor(String verifier, IssuerClient issuer) {
        return IssuerForm.newBuilder()
                .setScope(issuer.client().scope())
                .setCodeChallenge(SavedLogin.hashOf(verifier))
                .setCodeChallengeMethod("S256");
    }

    /** Any page and any user of this machine can reach the port, so a request without the state changes nothing. */
    private static Map<String, String> await(ServerSocket server, String state) throws IOException {
        long endNanos = System.nanoTime() + TimeUnit.MINUTES.toNanos(WAIT_MINUTES);
        for (long left; (left = TimeUnit.NANOSECONDS.toMillis(endNanos - System.nanoTime())) > 0; ) {
            server.setSoTimeout((int) left);
            try (Socket browser = server.accept()) {
                Map<String, String> query = queryFrom(browser);
                boolean awaited = state.equals(query.get("state"));
                reply(browser, awaited);
                if (awaited) {
                    return query;
                }
            }
        }
        throw new SocketTimeoutException();
    }

    /** Empty for anything but a whole request with a query. */
    @SuppressWarnings("MixedMutabilityReturnType")
    private static Map<String, String> queryFrom(Socket browser) {
        try {
            browser.setSoTimeout(READ_MILLIS);
            Matcher request = REQUEST.matcher(headOf(new BufferedInputStream(browser.getInputStream())));
            Map<String, String> query = new TreeMap<>();
            for (String part : request.lookingAt() ? request.group(1).split("&", -1) : new String[0]) {
                String[] pair = part.split("=", 2);
                query.put(pair[0], pair.length < 2 ? "" : URLDecoder.decode(pair[1], UTF_8));
            }
            return query;
        } catch (IOException | IllegalArgumentException unreadable) {
            return Map.of();
        }
    }

    /** Reads all headers: a socket that closes with unread bytes resets the connection, and the browser shows an error. */
    private static String headOf(InputStream in) throws IOException {
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n", head.length() - 4) < 0) {
            int next = in.read();
            if (next < 0 || head.length() == MAX_HEAD_BYTES) {
                throw new IOException("the request has no end");
            }
            head.append((char) next);
        }
        return head.toString();
    }

    private static void reply(Socket browser, boolean awaited) {
        String text = awaited
                ? "quorate login goes on in the terminal. You can close this page.\n"
                : "quorate login waits for another answer.\n";
        try {
            browser.getOutputStream()
                    .write(("HTTP/1.1 " + (awaited ? "200 OK" : "400 Bad Request")
                                    + "\r\nContent-Type: text/plain\r\nCache-Control: no-store\r\nConnection: close\r\nContent-Length: "
                                    + text.length() + "\r\n\r\n" + text)
                            .getBytes(ISO_8859_1));
        } catch (IOException gone) {
            // The terminal shows the outcome.
        }
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.http.console;

import static io.quorate.node.protocol.http.json.BadInputException.quoted;
import static io.quorate.node.protocol.http.json.Schemas.object;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.door.login.Credentials.Bearer;
import io.quorate.node.protocol.http.exchange.Backend;
import io.quorate.node.protocol.http.exchange.Exchange;
import io.quorate.node.protocol.http.exchange.LoginCookie;
import io.quorate.node.protocol.http.exchange.NodeCalls;
import io.quorate.node.protocol.http.exchange.Problem;
import io.quorate.node.protocol.http.json.BadInputException;
import io.quorate.node.protocol.http.json.FlatJson;
import io.quorate.node.protocol.http.json.JsonOutput;
import io.quorate.node.seam.IssuerCalls.Response;
import io.quorate.v1.IssuerEndpoints;
import io.quorate.v1.IssuerServiceGrpc;
import io.quorate.v1.ListLoginIssuersRequest;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.eclipse.jetty.http.HttpStatus;

/**
 * The node's part of single sign-on: it exchanges a code or a refresh token for tokens, and puts these into cookies. It
 * keeps nothing, so each step may reach another node. The page checks {@code state}. HTTP loop only.
 */
final class SignOn {
    private static final int MAX_BODY_BYTES = 8 << 10;
    private static final long ASSUMED_SECONDS = 300;
    private static final Pattern BROKEN_ESCAPE = Pattern.compile("%(?!\\p{XDigit}{2})");

    private final Backend backend;
    private final IssuerPosts posts = new IssuerPosts();

    SignOn(Backend backend) {
        this.backend = backend;
    }

    void redeem(Exchange exchange, ByteString body) {
        FlatJson request = new FlatJson(body.size() > MAX_BODY_BYTES ? "" : body.toStringUtf8());
        if (Stream.of("issuer", "code", "verifier", "redirectUri")
                .map(request::text)
                .anyMatch(String::isEmpty)) {
            throw new BadInputException(
                    "body",
                    "must have issuer, code, verifier and redirectUri, in at most " + MAX_BODY_BYTES + " bytes");
        }
        Map<String, String> form = new TreeMap<>();
        form.put("grant_type", "authorization_code");
        form.put("code", request.text("code"));
        form.put("code_verifier", request.text("verifier"));
        form.put("redirect_uri", request.text("redirectUri"));
        String issuer = request.text("issuer");
        post(exchange, issuer, IssuerEndpoints::getToken, form, answer -> keep(exchange, issuer, answer, ""));
    }

    void renew(Exchange exchange) {
        withRefreshToken(exchange, (issuer, token) -> {
            Map<String, String> form = new TreeMap<>();
            form.put("grant_type", "refresh_token");
            form.put("refresh_token", token);
            post(exchange, issuer, IssuerEndpoints::getToken, form, answer -> keep(exchange, issuer, answer, token));
        });
    }

    void revoke(Exchange exchange) {
        withRefreshToken(
                exchange,
                (issuer, token) -> post(
                        exchange,
                        issuer,
                        IssuerEndpoints::getRevocation,
                        new TreeMap<>(Map.of("token", token)),
                        answer -> exchange.reply(new JsonOutput().tree(object("revoked", true)))));
    }

    private static void withRefreshToken(Exchange exchange, BiConsumer<String, String> then) {
        String[] cookie = LoginCookie.RENEWAL.of(exchange).orElse("").split("\\.", 2);
        if (cookie.length < 2 || BROKEN_ESCAPE.matcher(cookie[1]).find()) {
            refuse(exchange, "this browser has no login that can be renewed; log in again");
        } else {
            then.accept(cookie[0], URLDecoder.decode(cookie[1], UTF_8));
        }
    }

    /** @param earlier the refresh token that stays if the issuer sends none */
    private static void keep(Exchange exchange, String issuer, FlatJson answer, String earlier) {
        String access = answer.text("access_token");
        if (access.length() > Bearer.MAX_LENGTH) {
            refuse(exchange, Bearer.tooLong(access));
            return;
        } else if (!LoginCookie.TOKEN.takes(access)) {
            refuse(exchange, "the issuer " + issuer + " has sent no token that fits into the cookies");
            return;
        }
        String refresh = answer.text("refresh_token").isEmpty() ? earlier : answer.text("refresh_token");
        String renewal = issuer + "." + URLEncoder.encode(refresh, UTF_8);
        boolean renewable = !refresh.isEmpty() && LoginCookie.RENEWAL.takes(renewal);
        LoginCookie.TOKEN.set(exchange, access);
        LoginCookie.RENEWAL.set(exchange, renewable ? renewal : "");
        int seconds = (int) Math.min(answer.number("expires_in", ASSUMED_SECONDS), LoginCookie.LIFETIME.toSeconds());
        exchange.reply(new JsonOutput().tree(object("validForSeconds", seconds, "renewable", renewable)));
    }

    private void post(
            Exchange exchange,
            String name,
            Function<IssuerEndpoints, String> endpoint,
            Map<String, String> form,
            Consumer<FlatJson> onAnswer) {
        if (exchange.tlsSession().isEmpty()) {
            refuse(exchange, "a login needs TLS; open the console with https://");
            return;
        }
        new NodeCalls(backend, exchange)
                .ask(
                        IssuerServiceGrpc.getListLoginIssuersMethod(),
                        ListLoginIssuersRequest.getDefaultInstance(),
                        offer -> offer.getIssuersList().stream()
                                .filter(issuer -> issuer.getName().equals(name))
                                .filter(issuer ->
                                        !endpoint.apply(issuer.getEndpoints()).isEmpty())
                                .findFirst()
                                .ifPresentOrElse(
                                        issuer -> {
                                            form.put("client_id", issuer.getClientId());
                                            send(exchange, name, endpoint.apply(issuer.getEndpoints()), form, onAnswer);
                                        },
                                        () -> refuse(exchange, "the issuer " + quoted(name) + " does not offer this")),
                        problem -> fail(exchange, problem));
    }

    private void send(Exchange exchange, String issuer, String url, Map<String, String> form, Consumer<FlatJson> then) {
        posts.send(
                backend.issuers(),
                exchange.request().getConnectionMetaData().getRemoteSocketAddress(),
                url,
                form,
                result -> exchange.execute(() -> result.ifOkOrElse(
                        response -> onResponse(exchange, issuer, response, then),
                        refusal -> fail(exchange, Problem.unavailable(refusal.message())))));
    }

    private static void onResponse(Exchange exchange, String issuer, Response response, Consumer<FlatJson> then) {
        FlatJson answer = new FlatJson(response.body());
        if (response.status() == HttpStatus.OK_200) {
            then.accept(answer);
        } else if (answer.text("error").matches("[a-z_]{1,40}") && response.status() <= HttpStatus.FORBIDDEN_403) {
            // The rest of the body is not for a caller without a login.
            refuse(exchange, "the issuer " + issuer + " refuses with " + answer.text("error"));
        } else {
            fail(exchange, Problem.unavailable("the issuer " + issuer + " answers with status " + response.status()));
        }
    }

    private static void refuse(Exchange exchange, String why) {
        fail(exchange, Problem.of(Refusal.of(Reason.UNAUTHENTICATED, why)));
    }

    /** A logout has removed the cookies, so it succeeds whatever the issuer does. */
    private static void fail(Exchange exchange, Problem problem) {
        if (exchange.request().getMethod().equals("DELETE")) {
            exchange.reply(new JsonOutput().tree(object("revoked", false, "message", problem.message())));
        } else {
            exchange.refuse(problem);
        }
    }
}

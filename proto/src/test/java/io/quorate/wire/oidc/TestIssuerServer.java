/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire.oidc;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.quorate.wire.tls.CertificateAuthority;
import io.quorate.wire.tls.Pem;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;

/** Serves a {@link TestIssuer} over HTTPS on loopback, with a certificate from an authority of its own. */
public final class TestIssuerServer implements AutoCloseable {

    public final TestIssuer issuer;
    public final String origin;
    public final Path caFile;

    private final HttpsServer server;

    public TestIssuerServer(Path directory) throws IOException, GeneralSecurityException {
        CertificateAuthority authority = CertificateAuthority.create("issuer");
        caFile = directory.resolve("issuer-ca.pem");
        Pem.write(caFile, List.of(authority.own().certificate()));
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(new KeyManager[] {authority.issueNode(1, List.of("127.0.0.1")).keyManager()}, null, null);
        server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(tls));
        origin = "https://127.0.0.1:" + server.getAddress().getPort();
        issuer = new TestIssuer(origin + "/corp");
        on("/", exchange -> {
            TestIssuer.Page page = issuer.get(origin + exchange.getRequestURI());
            answer(exchange, page.status(), page.body());
        });
        server.start();
    }

    /** Returns the value of {@code auth.issuer_origins} that lets a node call this server. */
    public String setting() {
        return origin + ";ca_file=" + caFile;
    }

    /** Serves a further path, such as {@code /corp/token}. */
    public void on(String path, HttpHandler handler) {
        server.createContext(path, handler);
    }

    public static void answer(HttpExchange exchange, int status, String body) throws IOException {
        try (exchange) {
            exchange.sendResponseHeaders(status, 0);
            exchange.getResponseBody().write(body.getBytes(UTF_8));
        }
    }

    @Override
    public void close() {
        server.stop(0);
    }
}

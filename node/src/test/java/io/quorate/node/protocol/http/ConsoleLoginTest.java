/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.http;

import static io.quorate.node.protocol.http.SecuredNode.basic;
import static io.quorate.node.protocol.http.SecuredNode.json;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import io.quorate.node.protocol.http.SecuredNode.Visitor;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("The console's login")
@Timeout(120)
class ConsoleLoginTest {
    private static final String CONSOLE = "Quorate-Console";
    private static final String ADMIN = basic("admin", SecuredNode.PASSWORD);

    @TempDir
    static Path directory;

    private static SecuredNode node;
    private static Visitor browser;

    @BeforeAll
    static void start() throws Exception {
        node = new SecuredNode(directory, "accept", "http.allowed_origins=https://app.example");
        browser = node.visitor("");
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    @DisplayName(
            "puts an audited token of eight hours into a cookie that scripts cannot read, and revokes it at the logout")
    void inAndOut() throws Exception {
        HttpResponse<String> login = logIn(ADMIN);
        String cookie = cookieOf(login);
        String id = cookie.split("_")[3];

        assertEquals("{\"user\":\"admin\",\"cookie\":true}\n", login.body());
        assertEquals(
                Optional.of(cookie + "; Max-Age=28800; Path=/; Secure; HttpOnly; SameSite=Strict"),
                login.headers().firstValue("Set-Cookie"));
        assertTrue(cookie.startsWith("__Host-quorate=qrt_"), cookie);
        JsonObject token = json(node.admin.get("/v1/tokens").body()).getAsJsonArray("tokens").asList().stream()
                .map(each -> each.getAsJsonObject())
                .filter(each -> each.get("id").getAsString().equals(id))
                .findFirst()
                .orElseThrow();
        assertEquals(
                28_800_000,
                token.get("expiresMs").getAsLong() - token.get("createdMs").getAsLong());
        node.awaitAudit("CreateToken", "console login");
        assertEquals(200, whoAmI("other=\"a, b; " + cookie + "; last=1"));

        HttpResponse<String> logout = logOut(cookie);

        assertEquals("{\"revoked\":true}\n", logout.body());
        assertTrue(logout.headers().firstValue("Set-Cookie").orElseThrow().startsWith("__Host-quorate=; Max-Age=0;"));
        assertEquals(401, whoAmI(cookie));
        assertEquals("{\"revoked\":false}\n", logOut(cookie).body());
    }

    @Test
    @DisplayName("counts only with the console's header, over TLS, and from the node's own pages")
    void otherSites() throws Exception {
        String cookie = cookieOf(logIn(ADMIN));
        Visitor plain = browser.at("http", node.server.httpPort());

        assertEquals(200, whoAmI(cookie, "Origin", browser.base(), "Sec-Fetch-Site", "same-origin"));
        assertEquals(
                401, browser.send("GET", "/v1/whoami", "", "Cookie", cookie).statusCode());
        assertEquals(401, whoAmI(cookie, "Origin", "https://app.example"));
        assertEquals(401, whoAmI(cookie, "Origin", "https://app.example", "Sec-Fetch-Site", "same-site"));
        assertEquals(403, whoAmI(cookie, "Origin", "https://127.0.0.1:1"));
        assertEquals(
                plain.get("/v1/whoami").body(),
                plain.send("GET", "/v1/whoami", "", CONSOLE, "1", "Cookie", cookie)
                        .body());
        assertEquals(
                403, browser.send("DELETE", "/v1/login", "", "Cookie", cookie).statusCode());
        assertRefused(403, browser.send("POST", "/v1/login", "", "Authorization", ADMIN));
        assertRefused(403, logIn(ADMIN, "Origin", "https://app.example"));
        assertRefused(401, plain.send("POST", "/v1/login", "", CONSOLE, "1", "Authorization", ADMIN));
    }

    @Test
    @DisplayName("replaces the oldest of ten logins, and leaves the user's other tokens alone")
    void eleventh() throws Exception {
        node.admin.post("/v1/users", "{'user': 'ann', 'password': 'the right one'}");
        String own = tokenOf("ann");
        List<String> cookies = new ArrayList<>();
        for (int login = 0; login < 11; login++) {
            cookies.add(cookieOf(logIn(basic("ann", "the right one"))));
        }

        assertEquals(401, whoAmI(cookies.get(0)));
        for (String cookie : cookies.subList(1, 11)) {
            assertEquals(200, whoAmI(cookie));
        }
        assertEquals(200, logIn("Bearer " + own).statusCode());
    }

    @Test
    @DisplayName("takes a pasted token, gives it only its own rights, and does not revoke it at the logout")
    void pasted() throws Exception {
        node.admin.post("/v1/users", "{'user': 'shop'}");
        String token = tokenOf("shop");
        String cookie = cookieOf(logIn("bearer  " + token));

        assertEquals(200, whoAmI(cookie));
        assertEquals(
                403,
                browser.send("GET", "/v1/users", "", CONSOLE, "1", "Cookie", cookie)
                        .statusCode());
        assertEquals("{\"revoked\":false}\n", logOut(cookie).body());
        assertEquals(200, logIn("Bearer " + token).statusCode());
    }

    @Test
    @DisplayName("sets no cookie for wrong credentials, and audits them")
    void wrong() throws Exception {
        assertRefused(401, logIn(basic("admin", "a wrong one")));
        assertRefused(401, logIn("Bearer qrt_0; Domain=example"));
        assertRefused(400, browser.send("POST", "/v1/login", "", CONSOLE, "1"));
        node.awaitAudit("wrong password");
    }

    @Test
    @DisplayName("is not needed with a client certificate")
    void certificate() throws Exception {
        assertEquals(
                200,
                node.user("bob").send("GET", "/v1/whoami", "", CONSOLE, "1").statusCode());
        assertEquals(200, browser.get("/console/").statusCode());
    }

    private static String tokenOf(String user) throws Exception {
        return json(node.admin.post("/v1/tokens", "{'user': '" + user + "'}"))
                .get("secret")
                .getAsString();
    }

    private static HttpResponse<String> logIn(String authorization, String... more) throws Exception {
        return browser.send("POST", "/v1/login", "", with(more, "Authorization", authorization));
    }

    private static HttpResponse<String> logOut(String cookie) throws Exception {
        return browser.send("DELETE", "/v1/login", "", CONSOLE, "1", "Cookie", cookie);
    }

    private static int whoAmI(String cookie, String... more) throws Exception {
        return browser.send("GET", "/v1/whoami", "", with(more, "Cookie", cookie))
                .statusCode();
    }

    private static String[] with(String[] more, String name, String value) {
        List<String> headers = new ArrayList<>(List.of(CONSOLE, "1", name, value));
        headers.addAll(List.of(more));
        return headers.toArray(String[]::new);
    }

    private static String cookieOf(HttpResponse<String> login) {
        assertEquals(200, login.statusCode(), login.body());
        return login.headers().firstValue("Set-Cookie").orElseThrow().split(";")[0];
    }

    private static void assertRefused(int status, HttpResponse<String> login) {
        assertEquals(status, login.statusCode(), login.body());
        assertFalse(login.headers().firstValue("Set-Cookie").isPresent());
    }
}

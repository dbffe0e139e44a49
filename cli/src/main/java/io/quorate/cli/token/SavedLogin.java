/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.token;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.quorate.cli.output.Json;
import io.quorate.cli.token.RenewedToken.Token;
import io.quorate.client.ClientConfig;
import io.quorate.node.cluster.security.issuer.LoginClient;
import io.quorate.node.protocol.http.json.FlatJson;
import io.quorate.v1.IssuerEndpoints;
import io.quorate.v1.LoginIssuer;
import io.quorate.wire.text.TextFile;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The file in which {@code quorate login} keeps the tokens for one cluster. Only its owner can read it.
 *
 * <p>Many issuers take a refresh token only once. So commands renew under a lock, and read the file again first.
 */
public final class SavedLogin {
    /**
     * A token goes only to these addresses, and only with these checks of their certificates. One address may lead to
     * several clusters, as that of a port-forward does.
     */
    public record Cluster(List<String> addresses, String caFile, String serverName) {
        boolean covers(Cluster asked) {
            return addresses.containsAll(asked.addresses)
                    && caFile.equals(asked.caFile)
                    && serverName.equals(asked.serverName);
        }

        ClientConfig withoutLogin() {
            Map<String, String> tls =
                    Map.of("QUORATE_USE_TLS", "true", "QUORATE_CA_FILE", caFile, "QUORATE_SERVER_NAME", serverName);
            return ClientConfig.of(addresses).withSecurityFrom(tls);
        }
    }

    private final Path file;
    private final Cluster cluster;

    private SavedLogin(Path file, Cluster cluster) {
        this.file = file;
        this.cluster = cluster;
    }

    /** The logins that may be sent to a cluster. */
    @SuppressWarnings("MixedMutabilityReturnType")
    public static List<SavedLogin> of(Path directory, Cluster asked) throws IOException {
        List<SavedLogin> found = new ArrayList<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*.json")) {
            for (Path file : files) {
                FlatJson saved = read(file);
                Cluster cluster = new Cluster(
                        List.of(saved.text("bootstrap").split(",", -1)),
                        saved.text("ca-file"),
                        saved.text("server-name"));
                if (cluster.covers(asked)) {
                    found.add(new SavedLogin(file, cluster));
                }
            }
        } catch (NoSuchFileException none) {
            return List.of();
        }
        found.sort(Comparator.comparing((SavedLogin login) -> login.cluster.addresses.size())
                .thenComparing(login -> login.file));
        return found;
    }

    /** The authorities that a saved login at this cluster trusts for this issuer; empty for the public ones. */
    public static String caFileOf(Path directory, Cluster cluster, String issuerUrl) throws IOException {
        for (SavedLogin login : of(directory, cluster)) {
            IssuerClient issuer = login.session().issuer();
            if (issuer.url().equals(issuerUrl)) {
                return issuer.caFile();
            }
        }
        return "";
    }

    /** Replaces the login that was made with the same addresses and checks. */
    public static void save(Path directory, Cluster cluster, Session session) throws IOException {
        Files.createDirectories(directory);
        String name = hashOf(new TreeSet<>(cluster.addresses) + cluster.caFile + " " + cluster.serverName);
        SavedLogin login = new SavedLogin(directory.resolve("login-" + name + ".json"), cluster);
        login.locked(() -> login.write(session));
    }

    /** The supplier throws {@link LoginFailure}. */
    public Supplier<String> tokens(Consumer<String> notes) throws IOException {
        return new RenewedToken(session().access(), this::renew, System::currentTimeMillis).explainingTo(notes);
    }

    private Token renew() {
        try {
            return locked(() -> {
                        Session saved = session();
                        return System.currentTimeMillis() < saved.access().renewMs() ? saved : write(saved.renewed());
                    })
                    .access();
        } catch (IOException e) {
            throw LoginFailure.refused("the login cannot be renewed in " + file + ": " + e, Session.AGAIN);
        }
    }

    /** @throws LoginFailure if the issuer has not revoked the refresh token. The file is deleted even then */
    public void end() throws IOException {
        locked(() -> {
                    Session saved = session();
                    Files.deleteIfExists(file);
                    return saved;
                })
                .revoke();
    }

    private interface Step {
        Session run() throws IOException;
    }

    private Session locked(Step step) throws IOException {
        // The lock of a file keeps only other processes out.
        synchronized (SavedLogin.class) {
            try (FileChannel turn =
                    FileChannel.open(Path.of(file + ".lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
                turn.lock();
                return step.run();
            }
        }
    }

    /** A file that is damaged, or that another command has just deleted, has no login. */
    private static FlatJson read(Path file) throws IOException {
        try {
            return new FlatJson(new String(TextFile.bytesOf(file, 1 << 20), UTF_8));
        } catch (NoSuchFileException loggedOut) {
            return new FlatJson("");
        }
    }

    private Session session() throws IOException {
        FlatJson saved = read(file);
        LoginIssuer issuer = LoginIssuer.newBuilder()
                .setName(saved.text("issuer-name"))
                .setUrl(saved.text("issuer"))
                .setClientId(saved.text("client-id"))
                .setParameters(saved.text("parameters"))
                .setUseIdToken(saved.text("token-kind").equals("id"))
                .setConfidential(saved.text("client-kind").equals("confidential"))
                .setEndpoints(IssuerEndpoints.newBuilder()
                        .setToken(saved.text("token-endpoint"))
                        .setRevocation(saved.text("revocation-endpoint")))
                .build();
        return new Session(
                new IssuerClient(new LoginClient(issuer), saved.text("issuer-ca-file"), cluster),
                saved.text("scope"),
                saved.text("refresh-token"),
                new Token(saved.text("access-token"), saved.number("renew-ms", 0), saved.number("expires-ms", 0)));
    }

    private Session write(Session session) throws IOException {
        Map<String, Object> saved = new LinkedHashMap<>();
        saved.put("bootstrap", String.join(",", cluster.addresses));
        saved.put("ca-file", cluster.caFile);
        saved.put("server-name", cluster.serverName);
        LoginIssuer issuer = session.issuer().settings();
        saved.put("issuer-name", issuer.getName());
        saved.put("issuer", issuer.getUrl());
        saved.put("client-id", issuer.getClientId());
        saved.put("client-kind", issuer.getConfidential() ? "confidential" : "public");
        saved.put("token-kind", issuer.getUseIdToken() ? "id" : "access");
        saved.put("scope", session.scope());
        saved.put("parameters", issuer.getParameters());
        saved.put("issuer-ca-file", session.issuer().caFile());
        saved.put("token-endpoint", issuer.getEndpoints().getToken());
        saved.put("revocation-endpoint", issuer.getEndpoints().getRevocation());
        saved.put("refresh-token", session.refreshToken());
        saved.put("access-token", session.access().value());
        saved.put("renew-ms", session.access().renewMs());
        saved.put("expires-ms", session.access().expiresMs());
        // Only its owner may read a temporary file.
        Path next = Files.createTempFile(requireNonNull(file.getParent()), "login", ".tmp");
        Files.writeString(next, Json.write(saved) + "\n", StandardOpenOption.SYNC);
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
        return session;
    }

    /** SHA-256, in the base64 of URLs. */
    static String hashOf(String text) {
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(text.getBytes(UTF_8));
            return Base64.getUrlEncoder().withoutPadding().encodeToString(hash);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.security;

import com.google.common.base.CaseFormat;
import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.base.Verb;
import io.quorate.cli.base.VerbGroup;
import io.quorate.cli.cluster.SecurityWarnings;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.Table;
import io.quorate.client.QuorateClient;
import io.quorate.client.security.IssuerAdmin.IssuerInfo;
import io.quorate.client.security.IssuerSettings;
import io.quorate.node.seam.IssuerCalls;
import io.quorate.wire.text.TextFile;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "issuer",
        header = "Let the tokens of an issuer of OpenID Connect log in.",
        synopsisSubcommandLabel = "VERB")
public final class IssuerVerb extends VerbGroup {

    public IssuerVerb(CliContext context) {
        super(context, "quorate issuer --help lists them");
    }

    @Override
    public List<Verb> subverbs() {
        return List.of(
                new AddVerb(context),
                new AlterVerb(context),
                new DescribeVerb(context),
                new ListVerb(context),
                new RemoveVerb(context));
    }

    private static Map<String, Object> json(IssuerInfo issuer) {
        return Json.object(
                "name", issuer.name(),
                "settings", issuer.settings().values(),
                "fixedKeys", issuer.fixedKeys(),
                "keys",
                        issuer.keys().stream()
                                .map(key -> Json.object(
                                        "id", key.id(), "algorithm", key.algorithm(), "thumbprint", key.thumbprint()))
                                .toList(),
                "warnings", issuer.warnings());
    }

    private abstract static class RowVerb extends AdminVerb {
        @Parameters(paramLabel = "ISSUER", description = "Its short name in this cluster, such as corp.")
        String name = "";

        RowVerb(CliContext context) {
            super(context);
        }

        final int show(IssuerInfo issuer) {
            Table table = new Table("ISSUER", issuer.name());
            issuer.settings()
                    .values()
                    .forEach((setting, value) ->
                            table.row(CaseFormat.LOWER_CAMEL.to(CaseFormat.LOWER_HYPHEN, setting), value));
            issuer.keys()
                    .forEach(key ->
                            table.row(issuer.fixedKeys() ? "fixed key" : "key", key.algorithm() + " " + key.id()));
            if (issuer.keys().isEmpty()) {
                table.row("key", "none yet");
            }
            output.print(terminal(), table, json(issuer));
            if (!output.isJson()) {
                SecurityWarnings.print(terminal(), issuer.warnings());
            }
            return ExitCode.OK;
        }

        final CliException unknown() {
            return notFound("UNKNOWN_ISSUER", "there is no issuer " + name, "quorate issuer list shows the issuers");
        }
    }

    private abstract static class SettingsVerb extends RowVerb {
        @Option(names = "--url", paramLabel = "URL", description = "Exactly the claim iss of its tokens.")
        private @Nullable String url;

        @Option(names = "--audience", paramLabel = "TEXT", description = "A token must have this in its claim aud.")
        private @Nullable String audience;

        @Option(
                names = "--audience-claim",
                paramLabel = "CLAIM",
                description = "Has the audience in a token without aud: client_id or scope.")
        private @Nullable String audienceClaim;

        @Option(
                names = "--user-claim",
                paramLabel = "CLAIM",
                description = "Names the user. People must not be able to choose its value. Default: sub.")
        private @Nullable String userClaim;

        @Option(
                names = "--roles-claim",
                paramLabel = "CLAIM",
                description =
                        "Has a role or a list of them, such as realm_access.roles or '\"kubernetes.io\".namespace'.")
        private @Nullable String rolesClaim;

        @Option(names = "--client-id", paramLabel = "ID", description = "The client for quorate login and the console.")
        private @Nullable String clientId;

        @Option(
                names = "--scope",
                paramLabel = "SCOPE",
                description = "A further scope that these logins ask for. Repeatable.")
        private @Nullable List<String> scopes;

        @Option(
                names = "--parameter",
                paramLabel = "NAME=VALUE",
                description = "A further parameter of these logins, such as audience or resource. Repeatable.")
        private @Nullable List<String> parameters;

        @Option(
                names = "--use-id-token",
                arity = "0..1",
                paramLabel = "true|false",
                description = "People log in with the ID token, whose audience is the client id.")
        private @Nullable Boolean useIdToken;

        @Option(
                names = "--confidential",
                arity = "0..1",
                paramLabel = "true|false",
                description =
                        "The client has a secret, which only the nodes know: see secrets_file in auth.issuer_origins.")
        private @Nullable Boolean confidential;

        @Option(
                names = "--redirect-uri",
                paramLabel = "URI",
                description = "Makes quorate login use the code flow, and wait here, as at http://localhost:8400/.")
        private @Nullable String redirectUri;

        @Option(
                names = "--keys-url",
                paramLabel = "URL",
                description = "Where the keys are. Default: where discovery says.")
        private @Nullable String keysUrl;

        @Option(
                names = "--keys",
                paramLabel = "FILE",
                description = "A JSON Web Key Set. No node calls the issuer then.")
        private @Nullable Path keys;

        @Option(
                names = "--require-at-jwt",
                arity = "0..1",
                paramLabel = "true|false",
                description = "Refuse tokens without the type at+jwt (RFC 9068).")
        private @Nullable Boolean requireAtJwt;

        SettingsVerb(CliContext context) {
            super(context);
        }

        final IssuerSettings settings() {
            Map<String, Object> values = Json.object(
                    "url", url,
                    "audience", audience,
                    "userClaim", userClaim,
                    "rolesClaim", rolesClaim,
                    "clientId", clientId,
                    "scopes", scopes == null ? null : String.join(" ", scopes),
                    "keysUrl", keysUrl,
                    "keys", keys == null ? null : read(keys),
                    "requireAtJwt", requireAtJwt,
                    "audienceClaim", audienceClaim,
                    "parameters",
                            parameters == null
                                    ? null
                                    : parameters.stream()
                                            .map(SettingsVerb::encoded)
                                            .collect(Collectors.joining("&")),
                    "useIdToken", useIdToken,
                    "confidential", confidential,
                    "redirectUri", redirectUri);
            values.values().removeIf(Objects::isNull);
            return IssuerSettings.of(values);
        }

        private static String encoded(String parameter) {
            int value = parameter.indexOf('=') + 1;
            return parameter.substring(0, value)
                    + URLEncoder.encode(parameter.substring(value), StandardCharsets.UTF_8);
        }

        private String read(Path file) {
            if (file.toString().isEmpty()) {
                return "";
            }
            try {
                byte[] bytes = TextFile.bytesOf(context.workingDirectory().resolve(file), IssuerCalls.MAX_BODY_BYTES);
                if (bytes.length == 0 || bytes.length > IssuerCalls.MAX_BODY_BYTES) {
                    throw CliException.usage(
                            "--keys: " + file + " must have 1 to " + IssuerCalls.MAX_BODY_BYTES + " bytes",
                            "save the issuer's jwks_uri there");
                }
                return TextFile.decodeLeniently(bytes);
            } catch (IOException e) {
                throw CliException.usage(
                        "--keys: cannot read " + file + " (" + e.getClass().getSimpleName() + ")", "check the path");
            }
        }
    }

    @Command(
            name = "add",
            header = "Add an issuer. It needs --url and --audience.",
            description = {
                "The nodes fetch its keys if their auth.issuer_origins allows that.",
                "A token logs in once the user ISSUER:user:NAME, or one of its roles ISSUER:role:NAME, exists."
            })
    private static final class AddVerb extends SettingsVerb {
        AddVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            IssuerSettings settings = settings();
            try (QuorateClient client = connect()) {
                return show(client.issuers().add(name, settings));
            }
        }
    }

    @Command(
            name = "alter",
            header = "Change an issuer, and fetch its keys now.",
            description =
                    "An empty value restores the default. A new URL, audience, claim or type ends all its logins.")
    private static final class AlterVerb extends SettingsVerb {
        AlterVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            IssuerSettings change = settings();
            try (QuorateClient client = connectToDestroy()) {
                return show(client.issuers().alter(name, change));
            }
        }
    }

    @Command(name = "describe", header = "Show the settings and keys of an issuer, and why a fetch fails.")
    private static final class DescribeVerb extends RowVerb {
        DescribeVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            try (QuorateClient client = connect()) {
                return show(client.issuers().list().stream()
                        .filter(issuer -> issuer.name().equals(name))
                        .findFirst()
                        .orElseThrow(this::unknown));
            }
        }
    }

    @Command(name = "list", aliases = "ls", header = "List the issuers.")
    private static final class ListVerb extends AdminVerb {
        ListVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            try (QuorateClient client = connect()) {
                List<IssuerInfo> issuers = client.issuers().list();
                list("issuers", issuers, ListVerb::table, IssuerVerb::json);
                if (!output.isJson()) {
                    issuers.forEach(issuer -> SecurityWarnings.print(terminal(), issuer.warnings()));
                }
            }
            return ExitCode.OK;
        }

        private static Table table(List<IssuerInfo> issuers) {
            Table table = new Table("ISSUER", "URL", "AUDIENCE", ">KEYS");
            for (IssuerInfo issuer : issuers) {
                Map<String, Object> settings = issuer.settings().values();
                table.row(
                        issuer.name(),
                        settings.getOrDefault("url", ""),
                        settings.getOrDefault("audience", ""),
                        issuer.keys().size());
            }
            return table;
        }
    }

    @Command(name = "remove", aliases = "rm", header = "Remove an issuer, and end its logins.")
    private static final class RemoveVerb extends RowVerb {
        RemoveVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            try (QuorateClient client = connectToDestroy()) {
                if (!client.issuers().remove(name)) {
                    throw unknown();
                }
            }
            return report(
                    "removed issuer " + name + "; its users and roles stay, and count for a new issuer of this name",
                    Json.object("removed", name));
        }
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.context;

import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.cli.base.Access;
import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ClientVerb;
import io.quorate.cli.base.Contexts;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.base.Pause;
import io.quorate.cli.token.DeviceFlow;
import io.quorate.cli.token.IssuerClient;
import io.quorate.cli.token.LoginFailure;
import io.quorate.cli.token.SavedLogin;
import io.quorate.cli.token.Session;
import io.quorate.client.ClientConfig;
import io.quorate.client.grpc.DirectChannels;
import io.quorate.v1.IssuerServiceGrpc;
import io.quorate.v1.ListLoginIssuersRequest;
import io.quorate.v1.ListLoginIssuersResponse;
import io.quorate.v1.LoginIssuer;
import io.quorate.v1.SecurityServiceGrpc;
import io.quorate.v1.WhoAmIRequest;
import io.quorate.v1.WhoAmIResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "login",
        header = "Log in by single sign-on.",
        description =
                "Prints a link for any browser, and waits. Later commands use and renew this login if they have no "
                        + "other, and name the same addresses, --ca-file and --server-name. The tokens are in the folder logins "
                        + "beside the contexts.")
public final class LoginVerb extends ClientVerb {
    @Parameters(arity = "0..1", paramLabel = "ISSUER", description = "Needed if the cluster has several.")
    private String name = "";

    @Option(
            names = "--issuer-ca-file",
            paramLabel = "FILE",
            description =
                    "Trust these authorities for the issuer. Default: those of the saved login, or the public ones.")
    private @Nullable Path issuerCaFile;

    public LoginVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() throws IOException {
        Path directory = Contexts.loginsDirectory(context)
                .orElseThrow(() -> CliException.usage("there is no place for logins", "set HOME"));
        List<String> addresses = bootstrap().addresses();
        Access anonymous = access().withoutLogin().with(Access.Key.USE_TLS, true);
        ListLoginIssuersResponse offer = offerOf(anonymous.configFor(addresses), addresses);
        LoginIssuer issuer = chosenFrom(offer.getIssuersList());
        // The client id decides where the token works. A cluster could name any audience.
        terminal()
                .error("the cluster " + offer.getClusterId() + " asks for a token of " + issuer.getUrl()
                        + " for the client " + issuer.getClientId());
        String caFile = issuerCaFile == null
                ? SavedLogin.caFileOf(directory, anonymous.clusterAt(addresses), issuer.getUrl())
                : context.workingDirectory().resolve(issuerCaFile).toString();
        Session session;
        try {
            IssuerClient client = new IssuerClient(issuer.getUrl(), issuer.getClientId(), caFile);
            session = DeviceFlow.run(client, issuer.getScopes(), terminal()::error, Pause::millis);
        } catch (LoginFailure e) {
            throw CliException.of(e);
        }
        // A token that the cluster refuses must not replace a login that works.
        WhoAmIResponse me = ask(
                anonymous.configFor(addresses, Optional.of(session::accessToken)),
                addresses,
                channel -> SecurityServiceGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(timeout())
                        .whoAmI(WhoAmIRequest.getDefaultInstance()));
        SavedLogin.save(directory, anonymous.clusterAt(addresses), session);
        terminal()
                .println("logged in to " + offer.getClusterId() + " as "
                        + me.getUser().getName()
                        + (me.getRolesCount() == 0 ? "" : ", with " + String.join(", ", me.getRolesList())));
        if (!session.isRenewable()) {
            terminal()
                    .error("note: the issuer has sent no refresh token, so this login ends soon; it may need the "
                            + "scope offline_access");
        }
        if (access().hasLogin()) {
            terminal().error("note: the login of the options, the variables or the context comes first");
        }
        return ExitCode.OK;
    }

    private ListLoginIssuersResponse offerOf(ClientConfig config, List<String> addresses) {
        return ask(config, addresses, channel -> IssuerServiceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(timeout())
                .listLoginIssuers(ListLoginIssuersRequest.getDefaultInstance()));
    }

    private LoginIssuer chosenFrom(List<LoginIssuer> issuers) {
        if (issuers.isEmpty()) {
            throw withoutSignOn();
        }
        List<String> names = issuers.stream().map(LoginIssuer::getName).toList();
        int chosen = name.isEmpty() && names.size() == 1 ? 0 : names.indexOf(name);
        if (chosen < 0) {
            throw CliException.usage(
                    "name one of this cluster's issuers: " + String.join(", ", names), "quorate login " + names.get(0));
        }
        return issuers.get(chosen);
    }

    private static CliException withoutSignOn() {
        return new CliException(
                ExitCode.PRECONDITION,
                "NO_ISSUER",
                "this cluster has no single sign-on",
                "an administrator sets it up with quorate issuer add --client-id; --user logs in with a password",
                null);
    }

    /** Any node answers these calls. */
    private static <T> T ask(ClientConfig config, List<String> addresses, Function<Channel, T> call) {
        try (DirectChannels channels = new DirectChannels(config)) {
            for (int at = 0; ; at++) {
                try {
                    return call.apply(channels.to(addresses.get(at)));
                } catch (StatusRuntimeException e) {
                    CliException error = e.getStatus().getCode() == Status.Code.UNIMPLEMENTED
                            ? withoutSignOn()
                            : CliException.of(DirectChannels.exception(addresses.get(at), e));
                    if (error.reason().equals("UNAUTHENTICATED")) {
                        throw new CliException(
                                error.exitCode(),
                                error.reason(),
                                "the issuer has let you in, but the cluster has not: " + error.getMessage(),
                                "an administrator checks the issuer's settings, and adds your user or one of your roles",
                                e);
                    }
                    if (error.exitCode() != ExitCode.UNAVAILABLE || at == addresses.size() - 1) {
                        throw error;
                    }
                }
            }
        }
    }
}

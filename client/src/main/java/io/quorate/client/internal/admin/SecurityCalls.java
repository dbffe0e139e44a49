/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.admin;

import static io.quorate.client.internal.admin.SecurityMessages.toWire;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.quorate.client.Credentials;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.internal.net.Arguments;
import io.quorate.client.internal.net.Durations;
import io.quorate.client.internal.net.Failure;
import io.quorate.client.internal.route.Cluster;
import io.quorate.client.security.NewToken;
import io.quorate.client.security.NewUser;
import io.quorate.client.security.Operation;
import io.quorate.client.security.Quota;
import io.quorate.client.security.Resource;
import io.quorate.client.security.Rule;
import io.quorate.client.security.SecurityAdmin;
import io.quorate.client.security.SecurityAdmin.CallerInfo;
import io.quorate.client.security.SecurityAdmin.IssuedToken;
import io.quorate.client.security.SecurityAdmin.Mode;
import io.quorate.client.security.SecurityAdmin.TokenInfo;
import io.quorate.client.security.SecurityAdmin.UserInfo;
import io.quorate.client.security.SecurityAdmin.Verdict;
import io.quorate.client.security.UserChange;
import io.quorate.v1.AddAclsRequest;
import io.quorate.v1.AlterUserRequest;
import io.quorate.v1.CheckAccessRequest;
import io.quorate.v1.CreateTokenRequest;
import io.quorate.v1.CreateTokenResponse;
import io.quorate.v1.CreateUserRequest;
import io.quorate.v1.DeleteUserRequest;
import io.quorate.v1.ListAclsRequest;
import io.quorate.v1.ListQuotasRequest;
import io.quorate.v1.ListTokensRequest;
import io.quorate.v1.ListUsersRequest;
import io.quorate.v1.RemoveAclsRequest;
import io.quorate.v1.RevokeTokenRequest;
import io.quorate.v1.SecurityServiceGrpc;
import io.quorate.v1.SetPasswordRequest;
import io.quorate.v1.SetQuotaRequest;
import io.quorate.v1.SetSecurityModeRequest;
import io.quorate.v1.WhoAmIRequest;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Turns the requests of {@link SecurityAdmin} into calls. */
public final class SecurityCalls implements SecurityAdmin {
    private final Cluster cluster;

    public SecurityCalls(Cluster cluster) {
        this.cluster = cluster;
    }

    @Override
    public CallerInfo whoAmI() {
        return SecurityMessages.caller(ask(
                "description of the caller",
                SecurityServiceGrpc.getWhoAmIMethod(),
                WhoAmIRequest.getDefaultInstance()));
    }

    @Override
    public Verdict check(String user, Operation operation, Resource resource) {
        if (resource.prefix()) {
            throw new IllegalArgumentException("a check is about one topic or group, not about " + resource);
        }
        CheckAccessRequest request = CheckAccessRequest.newBuilder()
                .setUser(user)
                .setOperation(toWire(operation))
                .setResourceKind(toWire(resource.kind()))
                .setName(resource.name())
                .build();
        return SecurityMessages.verdict(ask("check of a right", SecurityServiceGrpc.getCheckAccessMethod(), request));
    }

    @Override
    public void setMode(Mode mode) {
        SetSecurityModeRequest request =
                SetSecurityModeRequest.newBuilder().setMode(toWire(mode)).build();
        change("change of the security mode", SecurityServiceGrpc.getSetSecurityModeMethod(), request);
    }

    @Override
    public UserInfo createUser(NewUser user) {
        return create(user, false);
    }

    @Override
    public UserInfo createAuditor(NewUser user) {
        return create(user, true);
    }

    private UserInfo create(NewUser user, boolean auditor) {
        String what = "creation of a user";
        CreateUserRequest.Builder request = CreateUserRequest.newBuilder()
                .setUser(user.name())
                .setAdministrator(user.administrator())
                .setAuditor(auditor)
                .addAllSans(user.sans());
        user.password().ifPresent(password -> {
            requireTls(what);
            request.setPassword(password);
        });
        return flagged(
                change(what, SecurityServiceGrpc.getCreateUserMethod(), request.build())
                        .getUser(),
                auditor);
    }

    @Override
    public UserInfo setAuditor(String user, boolean auditor) {
        AlterUserRequest request =
                AlterUserRequest.newBuilder().setUser(user).setAuditor(auditor).build();
        return flagged(
                change("change of a user", SecurityServiceGrpc.getAlterUserMethod(), request)
                        .getUser(),
                auditor);
    }

    /** An older leader ignores the field. */
    private static UserInfo flagged(io.quorate.v1.User user, boolean auditor) {
        if (auditor && !user.getAuditor()) {
            throw Failure.refusal(
                            "FEATURE_NOT_ENABLED",
                            "user \"" + user.getName()
                                    + "\" exists, but the node's release has no auditors; upgrade all nodes")
                    .toException("appointment of an auditor", Outcome.NOT_APPLIED);
        }
        return SecurityMessages.user(user);
    }

    @Override
    public UserInfo alterUser(String user, UserChange change) {
        Arguments.requireNotNegative("keptPasswords", change.keptPasswords().orElse(0));
        AlterUserRequest.Builder request = AlterUserRequest.newBuilder()
                .setUser(user)
                .addAllAddSans(change.addedSans())
                .addAllRemoveSans(change.removedSans());
        change.disabled().ifPresent(request::setDisabled);
        change.administrator().ifPresent(request::setAdministrator);
        change.keptPasswords().ifPresent(request::setKeepPasswords);
        return SecurityMessages.user(
                change("change of a user", SecurityServiceGrpc.getAlterUserMethod(), request.build())
                        .getUser());
    }

    @Override
    public UserInfo setPassword(String user, String password) {
        return sendPassword(SetPasswordRequest.newBuilder().setUser(user).setPassword(password));
    }

    @Override
    public UserInfo addPassword(String user, String password) {
        return sendPassword(SetPasswordRequest.newBuilder()
                .setUser(user)
                .setPassword(password)
                .setKeepPrevious(true));
    }

    private UserInfo sendPassword(SetPasswordRequest.Builder request) {
        String what = "change of a password";
        requireTls(what);
        try {
            return SecurityMessages.user(change(what, SecurityServiceGrpc.getSetPasswordMethod(), request.build())
                    .getUser());
        } catch (QuorateException e) {
            // An attempt whose answer was lost may have replaced the password with which the next one logged in.
            if (e.kind() != QuorateException.Kind.UNAUTHENTICATED || e.outcome() != Outcome.UNKNOWN) {
                throw e;
            }
            return userOfPassword()
                    .filter(own -> request.getUser().equals(CALLER)
                            || request.getUser().equals(own))
                    .flatMap(own -> tryLogin(own, request.getPassword()))
                    .orElseThrow(() -> e);
        }
    }

    /** Empty unless this client logs in with a password. */
    private Optional<String> userOfPassword() {
        return cluster.config().credentials().flatMap(Credentials::user);
    }

    private Optional<UserInfo> tryLogin(String user, String password) {
        try (QuorateClient renewed =
                QuorateClient.connect(cluster.config().withCredentials(Credentials.password(user, password)))) {
            return renewed.security().whoAmI().user();
        } catch (QuorateException | IllegalArgumentException stillUnknown) {
            return Optional.empty();
        }
    }

    @Override
    public boolean deleteUser(String user) {
        DeleteUserRequest request = DeleteUserRequest.newBuilder().setUser(user).build();
        return change("deletion of a user", SecurityServiceGrpc.getDeleteUserMethod(), request)
                .getDeleted();
    }

    @Override
    public List<UserInfo> listUsers() {
        return users().stream().map(SecurityMessages::user).toList();
    }

    @Override
    public List<String> listAuditors() {
        return users().stream()
                .filter(io.quorate.v1.User::getAuditor)
                .map(io.quorate.v1.User::getName)
                .toList();
    }

    private List<io.quorate.v1.User> users() {
        return ask("list of users", SecurityServiceGrpc.getListUsersMethod(), ListUsersRequest.getDefaultInstance())
                .getUsersList();
    }

    @Override
    public IssuedToken createToken(String user, Duration validFor, String description) {
        return createToken(NewToken.of(user).withValidFor(validFor).withDescription(description));
    }

    @Override
    public IssuedToken createToken(NewToken token) {
        // The node takes 0 for its default.
        long validMillis = token.validFor().map(Durations::millis).orElse(0L);
        if (token.validFor().isPresent() && validMillis <= 0) {
            throw new IllegalArgumentException("validFor is " + token.validFor().get() + "; it must be at least 1 ms");
        }
        String what = "creation of a token";
        requireTls(what);
        CreateTokenRequest request = CreateTokenRequest.newBuilder()
                .setUser(token.user())
                .setValidForMs(validMillis)
                .setDescription(token.description())
                .setSecret(token.secret())
                .build();
        CreateTokenResponse response = change(what, SecurityServiceGrpc.getCreateTokenMethod(), request);
        return new IssuedToken(SecurityMessages.token(response.getToken()), response.getSecret());
    }

    @Override
    public boolean revokeToken(String id) {
        // Of a whole token, qrt_ID_SECRET, only the id leaves this process.
        RevokeTokenRequest request = RevokeTokenRequest.newBuilder()
                .setId(id.strip().replaceFirst("(?s)^qrt_([^_]*).*", "$1"))
                .build();
        return change("revocation of a token", SecurityServiceGrpc.getRevokeTokenMethod(), request)
                .getRevoked();
    }

    @Override
    public List<TokenInfo> listTokens() {
        return listTokens("");
    }

    @Override
    public List<TokenInfo> listTokens(String user) {
        ListTokensRequest request = ListTokensRequest.newBuilder().setUser(user).build();
        return ask("list of tokens", SecurityServiceGrpc.getListTokensMethod(), request).getTokensList().stream()
                .map(SecurityMessages::token)
                .toList();
    }

    @Override
    public int addRules(List<Rule> rules) {
        AddAclsRequest request =
                AddAclsRequest.newBuilder().addAllAcls(toWire(rules)).build();
        return change("addition of rules", SecurityServiceGrpc.getAddAclsMethod(), request)
                .getAdded();
    }

    @Override
    public int removeRules(List<Rule> rules) {
        RemoveAclsRequest request =
                RemoveAclsRequest.newBuilder().addAllAcls(toWire(rules)).build();
        return change("removal of rules", SecurityServiceGrpc.getRemoveAclsMethod(), request)
                .getRemoved();
    }

    @Override
    public List<Rule> listRules() {
        return listRules("");
    }

    @Override
    public List<Rule> listRules(String principal) {
        ListAclsRequest request =
                ListAclsRequest.newBuilder().setPrincipal(principal).build();
        return ask("list of rules", SecurityServiceGrpc.getListAclsMethod(), request).getAclsList().stream()
                .map(SecurityMessages::rule)
                .toList();
    }

    @Override
    public Quota setQuota(String principal, Quota change) {
        SetQuotaRequest request =
                SetQuotaRequest.newBuilder().setQuota(toWire(principal, change)).build();
        return SecurityMessages.quota(change("change of a quota", SecurityServiceGrpc.getSetQuotaMethod(), request)
                .getQuota());
    }

    @Override
    public Map<String, Quota> listQuotas() {
        Map<String, Quota> quotas = new TreeMap<>();
        ask("list of quotas", SecurityServiceGrpc.getListQuotasMethod(), ListQuotasRequest.getDefaultInstance())
                .getQuotasList()
                .forEach(quota -> quotas.put(quota.getPrincipal(), SecurityMessages.quota(quota)));
        return Collections.unmodifiableMap(quotas);
    }

    private void requireTls(String what) {
        if (cluster.config().tls().isEmpty()) {
            throw Failure.local(
                            "TLS_FAILED",
                            "the secret would travel in plain text; set tls.mode on the nodes, and connect with TLS")
                    .toException(what, Outcome.NOT_APPLIED);
        }
    }

    <Q, R> R ask(String what, MethodDescriptor<Q, R> method, Q request) {
        return await(what, () -> MetadataRoute.ask(cluster, what, method, request));
    }

    <Q extends Message, R> R change(String what, MethodDescriptor<Q, R> method, Q request) {
        return await(what, () -> MetadataRoute.change(cluster, what, method, withNewId(request)));
    }

    /** All attempts carry one id, so the cluster applies only one of them. A new token's secret serves as its id. */
    @SuppressWarnings("unchecked") // A message's builder builds the same type.
    private static <Q extends Message> Q withNewId(Q request) {
        if (request instanceof CreateTokenRequest) {
            return request;
        }
        FieldDescriptor id = request.getDescriptorForType().findFieldByName("request_id");
        return (Q)
                request.toBuilder().setField(id, UUID.randomUUID().toString()).build();
    }

    <R> R await(String what, Supplier<CompletableFuture<R>> call) {
        cluster.loop().checkNotCurrent();
        try {
            return cluster.loop().await(call.get());
        } catch (QuorateException e) {
            if (e.metadata().containsKey(Failure.UNIMPLEMENTED)) {
                throw Failure.refusal("FEATURE_NOT_ENABLED", "the node's release lacks this call; upgrade all nodes")
                        .toException(what, Outcome.NOT_APPLIED);
            }
            throw e;
        }
    }
}

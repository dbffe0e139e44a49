/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.security;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.Confirmation;
import io.quorate.cli.base.Verb;
import io.quorate.cli.base.VerbGroup;
import io.quorate.cli.output.Json;
import io.quorate.client.Credentials;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.security.NewUser;
import io.quorate.client.security.SecurityAdmin;
import io.quorate.client.security.SecurityAdmin.UserInfo;
import io.quorate.client.security.UserChange;
import io.quorate.node.cluster.security.ForeignName;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "user", header = "Add, list, change and remove users.", synopsisSubcommandLabel = "VERB")
public final class UserVerb extends VerbGroup {
    public UserVerb(CliContext context) {
        super(context, "quorate user --help lists them");
    }

    @Override
    public List<Verb> subverbs() {
        return List.of(
                new AddVerb(context),
                new ListVerb(context),
                new SetVerb(context),
                new DisableVerb(context),
                new EnableVerb(context),
                new RemoveVerb(context));
    }

    /** Returns 128 random bits, in characters that need no quotes anywhere. */
    public static String generatePassword() {
        byte[] random = new byte[16];
        new SecureRandom().nextBytes(random);
        return HexFormat.of().formatHex(random);
    }

    /** @param file null: the password is generated */
    private static String newPassword(CliContext context, @Nullable Path file) {
        try {
            return file == null
                    ? generatePassword()
                    : Credentials.secretIn(context.workingDirectory().resolve(file));
        } catch (IllegalArgumentException e) {
            throw CliException.usage("--new-password-file: " + e.getMessage(), "");
        }
    }

    private static void requireOnePasswordOption(Boolean... given) {
        if (Collections.frequency(List.of(given), true) > 1) {
            throw CliException.usage("the options about the password contradict each other", "give one of them");
        }
    }

    /** A verb that may generate a password. */
    private abstract static class PasswordVerb extends AdminVerb {
        PasswordVerb(CliContext context) {
            super(context);
        }

        final int changeUser(String sentence, Optional<String> generated, Function<SecurityAdmin, UserInfo> change) {
            if (generated.isEmpty()) {
                return report(sentence, SecurityOutput.user(ask(change)));
            }
            return askWithSecret(
                    "password",
                    generated.get(),
                    security -> reportSecret(
                            sentence, SecurityOutput.user(change.apply(security)), "password", generated.get()));
        }
    }

    @Command(
            name = "add",
            header = "Add a user, who has no rights yet.",
            description = "Without an option, it generates a password and prints it alone on standard output.")
    private static final class AddVerb extends PasswordVerb {
        @Parameters(
                paramLabel = "NAME",
                description =
                        "A name; or, without a password, ISSUER:user:NAME, ISSUER:role:NAME, or dn: and the subject of a certificate.")
        private String name = "";

        @Option(
                names = "--new-password-file",
                paramLabel = "FILE",
                description = "A file with the new password; /dev/stdin for a pipe.")
        private @Nullable Path passwordFile;

        @Option(names = "--no-password", description = "The user logs in with a certificate or token only.")
        private boolean noPassword;

        @Option(names = "--admin", description = "The user may do everything that no rule denies.")
        private boolean admin;

        @Option(
                names = "--auditor",
                description = "The user may describe everything, list users and rights, and read the audit log.")
        private boolean auditor;

        @Option(
                names = "--san",
                paramLabel = "SAN",
                description = "A further name of the user in certificates: uri:..., dns:... or email:... Repeatable.")
        private List<String> sans = new ArrayList<>();

        AddVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            requireOnePasswordOption(noPassword, passwordFile != null);
            boolean without = noPassword || (ForeignName.is(name) && passwordFile == null);
            Optional<String> password = without ? Optional.empty() : Optional.of(newPassword(context, passwordFile));
            NewUser user = new NewUser(name, password, admin, sans);
            int exitCode = changeUser(
                    "added user " + name,
                    password.filter(generated -> passwordFile == null),
                    security -> auditor ? security.createAuditor(user) : security.createUser(user));
            if (ForeignName.is(name) && ForeignName.subjectIn(name).isEmpty()) {
                noteIfUnknown(ForeignName.partyOf(name));
            }
            return exitCode;
        }

        /** The cluster accepts such a user, because its issuer may be added later. */
        private void noteIfUnknown(String issuer) {
            try (QuorateClient client = connect()) {
                if (client.issuers().list().stream()
                        .noneMatch(known -> known.name().equals(issuer))) {
                    terminal().error("note: there is no issuer " + issuer + " yet; quorate issuer list shows them");
                }
            } catch (QuorateException unanswered) {
                terminal()
                        .error("note: the user is added, but it is not known whether the issuer " + issuer + " exists");
            }
        }
    }

    @Command(name = "list", aliases = "ls", header = "List the users.")
    private static final class ListVerb extends AdminVerb {
        ListVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            return ask(security -> {
                List<UserInfo> users = security.listUsers();
                List<String> auditors = security.listAuditors();
                return list("users", users, all -> SecurityOutput.users(all, auditors), user -> {
                    Map<String, Object> json = SecurityOutput.user(user);
                    json.put("auditor", auditors.contains(user.name()));
                    return json;
                });
            });
        }
    }

    @Command(
            name = "set",
            header = "Change the password, role or certificate names of a user.",
            description = "Users may set their own password. Tokens and certificates stay valid.")
    private static final class SetVerb extends PasswordVerb {
        @Parameters(paramLabel = "USER")
        private String user = "";

        @Option(
                names = "--new-password-file",
                paramLabel = "FILE",
                description = "A file with the new password; /dev/stdin for a pipe.")
        private @Nullable Path passwordFile;

        @Option(names = "--generate-password", description = "Generate the new password, and print it.")
        private boolean generate;

        @Option(
                names = "--keep-previous",
                description = "The previous password stays valid too, until --drop-previous.")
        private boolean keepPrevious;

        @Option(names = "--drop-previous", description = "Only the newest password stays valid.")
        private boolean dropPrevious;

        @Option(names = "--no-password", description = "Remove all passwords.")
        private boolean noPassword;

        @Option(names = "--admin", negatable = true, description = "Whether the user is an administrator.")
        private @Nullable Boolean admin;

        @Option(names = "--auditor", negatable = true, description = "Whether the user is an auditor.")
        private @Nullable Boolean auditor;

        @Option(names = "--add-san", paramLabel = "SAN", description = "See user add --san. Repeatable.")
        private List<String> addedSans = new ArrayList<>();

        @Option(names = "--remove-san", paramLabel = "SAN", description = "Repeatable.")
        private List<String> removedSans = new ArrayList<>();

        SetVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            requireOnePasswordOption(passwordFile != null, generate, dropPrevious, noPassword);
            String name = userOrCaller(user);
            String sentence = "changed user " + name;
            UserChange change = change();
            boolean unchanged = change.equals(UserChange.NONE) && auditor == null;
            if (passwordFile == null && !generate) {
                if (keepPrevious || unchanged) {
                    throw CliException.usage(
                            keepPrevious ? "--keep-previous needs a new password" : "nothing to change",
                            "quorate user set --help shows the options");
                }
                return report(sentence, SecurityOutput.user(withdraw(security -> {
                    if (auditor != null) {
                        security.setAuditor(name, auditor);
                    }
                    return security.alterUser(name, change);
                })));
            }
            if (!unchanged) {
                throw CliException.usage(
                        "a new password and other changes cannot be made in one step", "run one command for each");
            }
            String password = newPassword(context, passwordFile);
            destructible();
            return changeUser(
                    sentence,
                    generate ? Optional.of(password) : Optional.empty(),
                    security ->
                            keepPrevious ? security.addPassword(name, password) : security.setPassword(name, password));
        }

        private UserChange change() {
            UserChange change = new UserChange(
                    Optional.empty(), Optional.ofNullable(admin), OptionalInt.empty(), addedSans, removedSans);
            return noPassword || dropPrevious ? change.withKeptPasswords(noPassword ? 0 : 1) : change;
        }
    }

    @Command(name = "disable", header = "Lock a user out, also its tokens, certificates and open streams.")
    private static final class DisableVerb extends AdminVerb {
        @Parameters(paramLabel = "USER")
        private String user = "";

        DisableVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            UserInfo changed = withdraw(security -> security.alterUser(user, UserChange.NONE.withDisabled(true)));
            return report("disabled user " + user, SecurityOutput.user(changed));
        }
    }

    @Command(name = "enable", header = "Let a disabled user in again.")
    private static final class EnableVerb extends AdminVerb {
        @Parameters(paramLabel = "USER")
        private String user = "";

        EnableVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            UserInfo changed = ask(security -> security.alterUser(user, UserChange.NONE.withDisabled(false)));
            return report("enabled user " + user, SecurityOutput.user(changed));
        }
    }

    @Command(name = "remove", aliases = "rm", header = "Delete a user with its tokens, rules and quota.")
    private static final class RemoveVerb extends AdminVerb {
        @Parameters(paramLabel = "USER")
        private String user = "";

        @Mixin
        private final Confirmation confirmation = new Confirmation();

        RemoveVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            destructible();
            confirmation.require(
                    terminal(),
                    List.of("this deletes the user " + user + " with its tokens, rules and quota, for good"));
            if (!ask(security -> security.deleteUser(user))) {
                throw notFound("UNKNOWN_USER", "there is no user " + user, "quorate user list shows the users");
            }
            return report("removed user " + user, Json.object("removed", user));
        }
    }
}

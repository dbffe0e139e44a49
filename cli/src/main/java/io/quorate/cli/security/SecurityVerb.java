/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.security;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.Verb;
import io.quorate.cli.base.VerbGroup;
import io.quorate.cli.output.Json;
import io.quorate.client.security.SecurityAdmin.Mode;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
        name = "security",
        header = "Show how the cluster is protected, and switch logins on or off.",
        synopsisSubcommandLabel = "VERB")
public final class SecurityVerb extends VerbGroup {
    public SecurityVerb(CliContext context) {
        super(context, "quorate security --help lists them");
    }

    @Override
    public List<Verb> subverbs() {
        return List.of(
                new SecurityStatusVerb(context),
                new EnableVerb(context),
                new ObserveVerb(context),
                new DisableVerb(context));
    }

    private static int switchTo(AdminVerb verb, Mode mode, String effect) {
        return verb.withdraw(security -> {
            security.setMode(mode);
            return verb.report("the security mode is " + mode + ": " + effect, Json.object("mode", mode.toString()));
        });
    }

    @Command(
            name = "enable",
            header = "Demand a login and a right for every request.",
            description = "Log in as an administrator for it, which proves that you are not locked out.")
    private static final class EnableVerb extends AdminVerb {
        EnableVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            return switchTo(this, Mode.ON, "every request needs a login and a right");
        }
    }

    @Command(name = "observe", header = "Allow everything, and record the requests that would be refused.")
    private static final class ObserveVerb extends AdminVerb {
        ObserveVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            return switchTo(this, Mode.OBSERVE, "every caller may do everything; @audit lists the would-be refusals");
        }
    }

    @Command(name = "disable", header = "Allow everything to everybody. Users and rules are kept.")
    private static final class DisableVerb extends AdminVerb {
        DisableVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            return switchTo(this, Mode.OFF, "every caller may do everything");
        }
    }
}

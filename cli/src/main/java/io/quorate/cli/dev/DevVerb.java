/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.dev;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.Verb;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "dev",
        header = "Run a whole cluster on this machine, and break it.",
        description = {
            "Without a verb: start. Every node is a process of its own, listening on 127.0.0.1 only.",
            "The other verbs control a running cluster from another terminal.",
            "Ctrl-C stops all nodes. Their logs are in logs/ of --dir, and the files of --tls in data/tls/."
        })
public final class DevVerb extends Verb {
    @Mixin
    private final StartOptions options = new StartOptions();

    public DevVerb(CliContext context) {
        super(context);
    }

    @Override
    public List<Verb> subverbs() {
        return List.of(
                new StartVerb(context),
                new DevStatusVerb(context),
                new KillVerb(context),
                new RestartVerb(context),
                new PauseVerb(context),
                new ResumeVerb(context),
                new IsolateVerb(context),
                new HealVerb(context),
                new StopVerb(context));
    }

    @Override
    public Integer call() {
        return new DevCluster(context, options).run();
    }

    @Command(name = "start", header = "Start the cluster and stay until Ctrl-C.")
    private static final class StartVerb extends Verb {
        @Mixin
        private final StartOptions options = new StartOptions();

        StartVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            return new DevCluster(context, options).run();
        }
    }
}

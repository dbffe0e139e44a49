/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.cluster;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.Verb;
import io.quorate.cli.base.VerbGroup;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Command;

@Command(
        name = "cluster",
        header = "Found a cluster, show its state, restart it or resize it.",
        synopsisSubcommandLabel = "VERB")
public final class ClusterVerb extends VerbGroup {
    private final List<Verb> others;

    /** @param others the subverbs from packages that this one must not use */
    public ClusterVerb(CliContext context, List<Verb> others) {
        super(context, "quorate cluster status shows nodes, leaders and health");
        this.others = others;
    }

    @Override
    public List<Verb> subverbs() {
        return Stream.concat(Stream.of(new StatusVerb(context)), others.stream())
                .toList();
    }
}

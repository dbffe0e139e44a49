/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.support;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.Verb;
import io.quorate.cli.base.VerbGroup;
import java.util.List;
import picocli.CommandLine.Command;

@Command(name = "support", header = "Collect what a maintainer would ask for.", synopsisSubcommandLabel = "VERB")
public final class SupportVerb extends VerbGroup {
    public SupportVerb(CliContext context) {
        super(context, "quorate support bundle writes the state of the cluster to a file");
    }

    @Override
    public List<Verb> subverbs() {
        return List.of(new BundleVerb(context));
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.nodes;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.base.Verb;
import io.quorate.logstore.StorageException;
import io.quorate.logstore.io.NioDisk;
import io.quorate.node.cluster.admission.FounderFile;
import io.quorate.wire.text.FileKind;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "init",
        header = "Let a node found a new cluster with the others in its cluster.nodes.",
        description = {
            "A node founds no cluster without this. Run it once on the machine of each of the first"
                    + " nodes, as the node's user. The node may be running.",
            "It changes nothing on a node that belongs to a cluster. Do not run it for a node that is added, or that has"
                    + " lost its disk, and keep it out of start scripts: such a node could found a second cluster."
        })
public final class ClusterInitVerb extends Verb {
    @SuppressWarnings("NullAway.Init") // picocli requires a value
    @Parameters(paramLabel = "DIR", description = "The node's data.dir. It is created if it is missing.")
    private Path directory;

    @Mixin
    private ChangeOutput output = new ChangeOutput();

    public ClusterInitVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        Path path =
                context.workingDirectory().resolve(directory).toAbsolutePath().normalize();
        if (FileKind.exists(path) && !FileKind.isDirectory(path)) {
            throw CliException.usage(path + " is no directory", "name the data.dir of the node's configuration");
        }
        try {
            output.print(
                    terminal(),
                    "the node with the data in " + path
                            + (new FounderFile(new NioDisk(), path).create()
                                    ? " may found a new cluster; run this for each node in its cluster.nodes"
                                    : " belongs to a cluster already; nothing was changed"));
            return ExitCode.OK;
        } catch (StorageException e) {
            throw CliException.ofDataDirectory(
                    e,
                    "run it as the node's user; under systemd, start the node first, which creates /var/lib/quorate");
        }
    }
}

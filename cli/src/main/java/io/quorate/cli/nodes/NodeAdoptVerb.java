/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.nodes;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.base.Verb;
import io.quorate.logstore.DirectoryInspection.Owner;
import io.quorate.logstore.StorageException;
import io.quorate.logstore.io.NioDisk;
import io.quorate.node.api.DirectoryAdvice;
import io.quorate.node.cluster.recovery.Adoption;
import io.quorate.node.cluster.recovery.RecoveryRefusedException;
import io.quorate.wire.text.FileKind;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "adopt",
        header = "Let a stopped node continue with a copy or a backup of its data directory.",
        description = {
            "Only for restoring a whole cluster: run this on the data directory of every node, and then start the nodes."
                    + " Records that are in no backup are lost. The cluster waits for all its nodes, and goes on from the newest"
                    + " backups.",
            "Readers that have seen lost records are told so. Nodes that were not restored cannot join.",
            DirectoryAdvice.INSTEAD_OF_ADOPTING,
            "Adopt all copies with the same release. If you restore a backup twice, keep the nodes of the first restore"
                    + " off: the others cannot tell them from their own."
        })
final class NodeAdoptVerb extends Verb {
    @SuppressWarnings("NullAway.Init") // picocli requires a value
    @Parameters(paramLabel = "DIR", description = "The node's data.dir.")
    private Path directory;

    @Option(
            names = "--without",
            paramLabel = "ID",
            split = ",",
            description =
                    "Nodes for which the cluster does not wait. Records that only their backups have are lost. Name removed nodes"
                            + " too, and keep those off: their older copies could elect a second leader.")
    private List<Integer> leftOut = new ArrayList<>();

    @Mixin
    private ChangeOutput output = new ChangeOutput();

    NodeAdoptVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        Path path =
                context.workingDirectory().resolve(directory).toAbsolutePath().normalize();
        if (!FileKind.isDirectory(path)) {
            throw notFound("no directory " + path);
        }
        try {
            Optional<String> warning = Adoption.warning(new NioDisk(), path);
            Owner owner = Adoption.adopt(new NioDisk(), path, leftOut, System.currentTimeMillis())
                    .orElseThrow(() -> notFound(path + " is not a node's data directory"));
            output.print(
                    terminal(),
                    "node " + owner.nodeId() + " of cluster '" + owner.clusterId() + "' continues with the data in "
                            + path);
            Stream.of(warning, Adoption.warningOfRemoved(new NioDisk(), path))
                    .flatMap(Optional::stream)
                    .forEach(text -> terminal().error("warning: " + text));
            return ExitCode.OK;
        } catch (RecoveryRefusedException e) {
            throw new CliException(
                    ExitCode.PRECONDITION, "CHANGE_REFUSED", String.valueOf(e.getMessage()), e.cure(), e);
        } catch (StorageException e) {
            throw CliException.ofDataDirectory(
                    e,
                    "the node must be stopped, and its directory complete: check it with quorate log verify "
                            + DirectoryAdvice.word(path));
        }
    }

    private static CliException notFound(String what) {
        return CliException.notFound("NO_DATA", what, "data.dir of the node's configuration names it");
    }
}

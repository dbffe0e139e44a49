/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.archive;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.base.Verb;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.Table;
import io.quorate.cli.output.TableOutput;
import io.quorate.node.cluster.restore.Folder;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "list",
        aliases = "ls",
        header = "List the clusters in an archive, and the times that can be restored.",
        description =
                "A cluster has one folder for each life: a recovery or a restore begins the next. The columns are cluster, folder, first time and last time.")
final class ListVerb extends Verb {
    @Mixin
    private final BucketOptions bucket = new BucketOptions();

    @Mixin
    private final TableOutput output = new TableOutput();

    ListVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        Table table = new Table("CLUSTER", "FOLDER", "FROM", "UNTIL");
        List<Object> json = new ArrayList<>();
        for (Folder folder : bucket.with(context, Folder::list)) {
            String name = folder.name();
            String from = Instant.ofEpochMilli(folder.fromMillis()).toString();
            String until = Instant.ofEpochMilli(folder.untilMillis()).toString();
            table.row(folder.clusterId(), name, from, until);
            json.add(Json.object("cluster_id", folder.clusterId(), "folder", name, "from", from, "until", until));
        }
        output.print(terminal(), table, Json.object("folders", json));
        return ExitCode.OK;
    }
}

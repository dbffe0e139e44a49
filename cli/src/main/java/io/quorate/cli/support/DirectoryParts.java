/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.support;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.bundle.BundleWriter;
import io.quorate.cli.bundle.Part;
import io.quorate.cli.events.EventFiles;
import io.quorate.cli.events.EventsVerb;
import io.quorate.cli.log.InspectVerb;
import io.quorate.logstore.DirectoryInspection.Owner;
import io.quorate.v1.ListEventsResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Adds the data directories of stopped nodes to a bundle: what {@code log inspect} and {@code events} show of them. */
final class DirectoryParts {
    private final BundleWriter bundle;
    private final CliContext context;
    private final List<String> missing;

    /** By node id. A directory that has lost its identity counts as node 0. */
    private final Map<Integer, Path> added = new TreeMap<>();

    private final Map<Path, String> clusterIds = new TreeMap<>();

    DirectoryParts(BundleWriter bundle, CliContext context, List<String> missing) {
        this.bundle = bundle;
        this.context = context;
        this.missing = missing;
    }

    void add(Path named) {
        Path directory = context.workingDirectory().resolve(named);
        Optional<Owner> owner = InspectVerb.ownerOf(context, directory);
        int node = owner.map(Owner::nodeId).orElse(0);
        Path other = added.put(node, directory);
        if (other != null) {
            throw CliException.usage(other + " and " + directory + " belong to the same node", "make a bundle of each");
        }
        owner.ifPresent(known -> clusterIds.put(directory, known.clusterId()));
        String folder = Part.folderOfDirectory(node);
        bundle.print(
                folder + "logs.txt",
                terminal -> InspectVerb.print(
                        new CliContext(terminal, context.environment(), context.workingDirectory()), directory));
        ListEventsResponse.Builder events = ListEventsResponse.newBuilder().setNodeId(node);
        try {
            events.addAllEvents(EventFiles.readNewest(directory, EventsVerb.MAX_LIMIT));
        } catch (CliException unreadable) {
            missing.add("the bundle lacks the events in " + directory + ": " + unreadable.getMessage());
            return;
        }
        ClusterParts.addEvents(bundle, folder, events.build());
    }

    /** A bundle with two clusters would mislead its reader. */
    void checkBelongTo(String clusterId) {
        clusterIds.forEach((directory, own) -> {
            if (!own.equals(clusterId)) {
                throw CliException.usage(
                        directory + " belongs to the cluster " + own + ", but the nodes that answer to " + clusterId,
                        "name the nodes of " + own + " with --bootstrap, even if they are down");
            }
        });
    }

    List<Integer> nodeIds() {
        return List.copyOf(added.keySet());
    }
}

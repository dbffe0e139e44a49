/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.security;

import io.quorate.cli.base.CliException;
import io.quorate.cli.output.Json;
import io.quorate.client.security.Resource;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/** The options that name the objects of rights. */
final class ResourceOptions {
    @Option(names = "--topic", paramLabel = "TOPIC", description = "This topic; '*' for all. Repeatable.")
    private List<String> topics = new ArrayList<>();

    @Option(names = "--topic-prefix", paramLabel = "PREFIX", description = "All topics that begin so. Repeatable.")
    private List<String> topicPrefixes = new ArrayList<>();

    @Option(names = "--group", paramLabel = "GROUP", description = "This consumer group; '*' for all. Repeatable.")
    private List<String> groups = new ArrayList<>();

    @Option(names = "--group-prefix", paramLabel = "PREFIX", description = "All groups that begin so. Repeatable.")
    private List<String> groupPrefixes = new ArrayList<>();

    @Option(names = "--transaction", paramLabel = "ID", description = "This transactional id; '*' for all. Repeatable.")
    private List<String> transactions = new ArrayList<>();

    @Option(
            names = "--transaction-prefix",
            paramLabel = "PREFIX",
            description = "All such ids that begin so. Repeatable.")
    private List<String> transactionPrefixes = new ArrayList<>();

    @Option(names = "--cluster", description = "The cluster: its nodes, events, users and rights.")
    private boolean cluster;

    /** Returns at least one. */
    List<Resource> resources() {
        List<Resource> all = new ArrayList<>();
        topics.forEach(name -> all.add(checked(Resource.topic(name))));
        topicPrefixes.forEach(name -> all.add(checked(Resource.topicPrefix(name))));
        groups.forEach(name -> all.add(checked(Resource.group(name))));
        groupPrefixes.forEach(name -> all.add(checked(Resource.groupPrefix(name))));
        transactions.forEach(name -> all.add(checked(Resource.transaction(name))));
        transactionPrefixes.forEach(name -> all.add(checked(Resource.transactionPrefix(name))));
        if (cluster) {
            all.add(Resource.CLUSTER);
        }
        if (all.isEmpty()) {
            throw CliException.usage("no resource named", "give --topic, --group, --transaction or --cluster");
        }
        return all;
    }

    private static Resource checked(Resource given) {
        String option = "--" + given.kind();
        if (given.name().equals("*")) {
            return new Resource(given.kind(), "", true);
        }
        // An unset variable in a script must not grant everything, and a pattern must not silently deny nothing.
        if (given.name().isEmpty() || given.name().endsWith("*")) {
            throw CliException.usage(
                    Json.write(given.name()) + " is neither a name nor the beginning of one",
                    option + "-prefix takes a beginning without a star; " + option + " '*' means all");
        }
        return given;
    }
}

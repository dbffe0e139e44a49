/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.api;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Words all advice to give up a data directory, or to readmit a node. {@code AdviceTest} rejects such advice elsewhere.
 *
 * <p>No advice destroys anything. A directory may have the only copy of records: its node may have no peers, a topic may
 * have one replica, and the other replicas may be damaged. Only a healthy cluster proves that there is another copy. So
 * the directory is moved aside and kept until then. The texts have no full stop, and follow a colon or a semicolon.
 */
public final class DirectoryAdvice {
    /** Stands for the path in a message that does not know it. */
    public static final String ITS_DIRECTORY = "its data directory";

    /** A sentence for the help of {@code node adopt}. */
    public static final String INSTEAD_OF_ADOPTING =
            "If a majority of the registry's voters still has its own data, move the"
                    + " directory aside instead, start the node, and run quorate node readmit.";

    /** For a group without a majority. Waiting loses nothing, so this comes after the advice to bring nodes back. */
    public static final String AFTER_LOST_MAJORITY =
            "only if their disks are lost for good, `quorate recover --help` shows how to go on without them";

    /** For a loss that no running replica can accept. A recovery gives the group new members. */
    public static final String AFTER_LOST_MEMBERS = "unless another replica names a cure, stop all nodes, and let"
            + " `quorate recover` go on from the reports of all";

    /** For nodes of which only some were adopted. While a node is down, they cannot tell which side has the majority. */
    public static final String AFTER_PARTIAL_ADOPTION = "if all nodes were restored from backups, stop the others and"
            + " run `quorate node adopt DIR` there too, which gives up newer records; otherwise start the nodes that"
            + " are down, because an adopted node rejoins once it hears that at least half of the nodes were not adopted;"
            + " if those cannot start, adopt the running nodes too: that shuts out the directories of the nodes that"
            + " are down, and gives up the records that only they have";

    /** The reason and the cure in a warning about restored copies. They name no topic. */
    public record HeldElection(String reason, String cure) {}

    private static final Pattern HELD_ELECTION =
            Pattern.compile("the restored copies of (.+?)( and \\d+ more)? elect no leader, because (.+?): (.+)");

    private static final int NAMES_SHOWN = 5;
    private static final String DUMP = "`quorate log dump DIR --group ID --records`";

    private DirectoryAdvice() {}

    /**
     * For a node that has peers and cannot go on with its directory. The node must ask its peers at the next start. It
     * would found a cluster instead if its configuration named no other node.
     */
    public static String startAnew(int node, String directory) {
        return startAnew(String.valueOf(node), directory);
    }

    private static String startAnew(String node, String directory) {
        return "stop node " + node + ", move " + directory + " aside, start the node with all nodes in cluster.nodes"
                + " and run " + readmit(node) + "; keep the old directory until `quorate cluster status` says healthy,"
                + " since it may have the only copy of some records";
    }

    /** For a node without peers that cannot go on with its directory. */
    private static String withoutPeers(String directory, String dump) {
        return "keep " + directory + ", since no other node has its records: " + dump + " prints them";
    }

    /** For a node that cannot go on with its directory, in a message that does not know whether the node has peers. */
    public static String withOrWithoutPeers(int node, String directory) {
        return withOrWithoutPeers(String.valueOf(node), directory, DUMP);
    }

    /** The same for a message that knows the path. */
    public static String withOrWithoutPeers(int node, Path directory) {
        String path = word(directory);
        return withOrWithoutPeers(
                String.valueOf(node), path, "`quorate log dump " + path + " --group GROUP --records`");
    }

    /** The same for a message that knows neither its node nor the path. */
    public static String withOrWithoutPeers() {
        return withOrWithoutPeers("ID", ITS_DIRECTORY, DUMP);
    }

    private static String withOrWithoutPeers(String node, String directory, String dump) {
        return "if the cluster has other nodes, " + startAnew(node, directory) + "; otherwise "
                + withoutPeers(directory, dump);
    }

    /**
     * For a node that runs on an empty or foreign directory. Its own directory may only be misplaced, for example on a
     * volume that is not mounted. A readmission shuts that directory out for good.
     */
    public static String afterLostDisk(int node) {
        return "if its own data directory still exists, put that back, but not after `quorate recover`; otherwise "
                + readmit(String.valueOf(node)) + " makes it a new member, and shuts that directory out for good";
    }

    /** For a node that a recovery has declared gone. Its own directory is shut out, and its machine may be gone too. */
    public static String afterDeclaredGone(int node) {
        return "add another node, and run `quorate node replace " + node
                + " --with ID`, which copies its replicas there; or " + startAnew(node, ITS_DIRECTORY);
    }

    /** For a node with peers whose directory goes on without its journal. */
    public static String afterLostJournal(int node) {
        return "start node " + node + " and run " + readmit(String.valueOf(node));
    }

    /**
     * Names the partitions that no other node can give back to a node. Append it to other advice.
     *
     * @return empty if there are none; otherwise it starts with a semicolon
     */
    public static String onlyCopies(int node, List<String> partitions) {
        return partitions.isEmpty()
                ? ""
                : "; only the old directory of node " + node + " has the records of " + names(partitions)
                        + ", and a new member does not get them: " + DUMP + " prints them";
    }

    /**
     * Like {@link #onlyCopies}, for a node that asks to be readmitted. Its peers cannot tell an empty directory from one
     * that goes on without its journal.
     */
    public static String onlyCopiesOfAsker(int node, List<String> partitions) {
        return partitions.isEmpty()
                ? ""
                : "; node " + node + " had the only copy of " + names(partitions)
                        + ": it keeps that if it has lost only its journal, and otherwise only its old directory has the"
                        + " records, where " + DUMP + " prints them";
    }

    /** For partitions with one replica, of which a restored cluster has no log. */
    public static String inNoBackup(List<String> partitions) {
        return "no node has the log of " + names(partitions) + ", as happens if its only replica moves between the"
                + " copies of a backup: restore another backup, or save the records from an earlier directory with "
                + DUMP
                + "; to go on without them, `quorate recover --help` shows how to start the partition empty";
    }

    /** For a node that has cut the logs of these partitions, or has set them aside. */
    public static String newerCopiesGivenUp(List<String> partitions, Path marks) {
        return "has given up the end of its copy of " + names(partitions)
                + ", because the others have gone on without it after a restore, a recovery or an accepted loss, so"
                + " acknowledged records may be lost: `quorate events` has the details; unless the log is in set-aside,"
                + " only a backup has them, so keep that" + endOfWarning(marks);
    }

    /** For a node that could not compare the logs of these partitions with those that took their place. */
    public static String copiesReplaced(List<String> partitions, Path marks) {
        return "has replaced its copy of " + names(partitions)
                + " from before a restore, a recovery or an accepted loss, and could not compare it: if it was newer"
                + " than the other copies, acknowledged records are lost and only a backup has them, so keep that"
                + endOfWarning(marks);
    }

    private static String endOfWarning(Path marks) {
        return "; to end this warning, delete " + word(marks) + ", which has only empty files";
    }

    /** For logs that came to a node in a move that a restore has undone. */
    public static String newerCopiesUnused(List<String> partitions) {
        return "has an unused copy of " + names(partitions) + " from a move that a restore has undone, which may have"
                + " records that the cluster lacks: " + DUMP
                + " prints them; the next move of the partition can set this copy aside, which ends this warning";
    }

    /** For restored partitions that must first compare their copies with those of these nodes. */
    public static String copiesUnheard(List<String> partitions, List<Integer> nodes) {
        return heldElection(
                partitions,
                "the copies on nodes " + nodes + " may name other voters",
                "start nodes " + nodes
                        + ", with an empty directory if they have no copy, and let them reach all others");
    }

    /** For restored partitions whose copies are from the wrong moments of a move. */
    public static String copiesWithoutVoters(List<String> partitions) {
        return heldElection(
                partitions,
                "none of them has enough of its voters, as happens if replicas move between the copies of a backup",
                "restore another backup, or stop all nodes, and let `quorate recover` go on from the reports of all");
    }

    private static String heldElection(List<String> partitions, String reason, String cure) {
        return "the restored copies of " + names(partitions) + " elect no leader, because " + reason + ": " + cure;
    }

    /** Reads one of those two warnings. Empty for another one, or if it names all its partitions, and this is none of them. */
    public static Optional<HeldElection> heldElectionOf(String partition, String warning) {
        Matcher parts = HELD_ELECTION.matcher(warning);
        if (!parts.matches()) {
            return Optional.empty();
        }
        if ((", " + parts.group(1) + ",").contains(", " + partition + ",")) {
            return Optional.of(new HeldElection(parts.group(3), parts.group(4)));
        }
        // The cure of the named partitions could cost this one its records.
        return Optional.ofNullable(parts.group(2))
                .map(more -> new HeldElection(
                        "they may wait for other copies, as those of other partitions do",
                        "start all nodes; `quorate cluster status` then warns of the partitions that still wait"));
    }

    /** Lists the first few, and counts the others. */
    public static String names(List<String> partitions) {
        int shown = Math.min(partitions.size(), NAMES_SHOWN);
        return String.join(", ", partitions.subList(0, shown))
                + (partitions.size() > shown ? " and " + (partitions.size() - shown) + " more" : "");
    }

    /** The command that prints the records of a log that was set aside. */
    public static String dumpSetAside(Path log) {
        return "`quorate log dump " + word(log) + " --records`";
    }

    /** Writes a path so that a shell takes it as one word. */
    public static String word(Path path) {
        String text = path.toAbsolutePath().toString();
        return text.matches("[\\w./-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
    }

    /** Whether a message has advice of this class to readmit a node. */
    public static boolean isIn(String message) {
        return message.contains("node readmit");
    }

    private static String readmit(String node) {
        return "`quorate node readmit " + node + "`";
    }
}

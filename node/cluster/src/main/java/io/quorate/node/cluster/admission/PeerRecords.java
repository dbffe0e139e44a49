/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.admission;

import io.quorate.logstore.StorageException;
import io.quorate.node.seam.GuardedLoop;
import io.quorate.raft.log.NodeId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the latest {@link KnownPeers} and the version that is durable. Changes are written on the executor, one write
 * at a time. Each write includes all changes made so far. Event loop only.
 */
public final class PeerRecords {
    private static final Logger LOG = LoggerFactory.getLogger(PeerRecords.class);

    private final GuardedLoop loop;
    private final Executor executor;
    private final KnownPeersFile file;
    /** The tasks that wait for a write, by node. A node that asks repeatedly gets only the latest answer. */
    private final Map<NodeId, Runnable> waiting = new LinkedHashMap<>();

    private KnownPeers latest;
    private KnownPeers durable;
    private boolean writing;

    /** @param recovered the contents of the file */
    public PeerRecords(GuardedLoop loop, Executor executor, KnownPeersFile file, KnownPeers recovered) {
        this.loop = loop;
        this.executor = executor;
        this.file = file;
        this.latest = recovered;
        this.durable = recovered;
    }

    /** Returns the records including changes that are not durable yet. */
    public KnownPeers latest() {
        return latest;
    }

    public KnownPeers durable() {
        return durable;
    }

    void change(KnownPeers next) {
        latest = next;
        write();
    }

    /**
     * Runs a task once all changes so far are durable, or at once if they already are.
     *
     * @param concerned the node that the task is for; the task replaces any waiting task for that node
     */
    void whenDurable(NodeId concerned, Runnable then) {
        if (durable.equals(latest)) {
            then.run();
        } else {
            waiting.put(concerned, then);
            write();
        }
    }

    /** Retries a write that has failed, for example on a full disk. */
    public void retry() {
        write();
    }

    /** Records this node's admission. {@code then} runs when the record is durable. */
    public void admit(NodeId self, int as, List<NodeId> founders, Runnable then) {
        change(latest.admitted(as, founders));
        whenDurable(self, then);
    }

    /** Records the outsiders that keep this founder out, also after a restart. */
    public void noteOutsiders(List<NodeId> outsiders) {
        change(latest.withOutsiders(outsiders));
    }

    /** Returns the peers that are recorded, durably or not. */
    public List<NodeId> met() {
        return latest.nodes(false);
    }

    /** Records a peer's address. */
    public void noteAddress(NodeId node, String peerAddress) {
        KnownPeers.Known known = latest.node(node).orElse(new KnownPeers.Known(0, 0, ""));
        if (!known.peerAddress().equals(peerAddress) && latest.hasRoomFor(node)) {
            change(latest.with(node, known.at(peerAddress)));
        }
    }

    /** Records whether a peer has left the cluster. */
    public void noteRemoved(NodeId node, boolean removed) {
        latest.node(node)
                .filter(known -> known.removed() != removed)
                .ifPresent(known -> change(latest.with(node, known.removed(removed))));
    }

    private void write() {
        if (writing || durable.equals(latest)) {
            return;
        }
        writing = true;
        KnownPeers next = latest;
        loop.offload(
                executor,
                () -> {
                    file.write(next);
                    return next;
                },
                this::onWritten,
                this::onFailed);
    }

    private void onWritten(KnownPeers written) {
        writing = false;
        durable = written;
        if (durable.equals(latest)) {
            List<Runnable> due = List.copyOf(waiting.values());
            waiting.clear();
            due.forEach(Runnable::run);
        } else {
            write();
        }
    }

    /** The old file is still intact. Peers that are not in it stay untrusted until a retry succeeds. */
    private void onFailed(StorageException fault) {
        writing = false;
        LOG.warn("cannot write the file of known peers, will retry: {}", fault.getMessage());
    }
}

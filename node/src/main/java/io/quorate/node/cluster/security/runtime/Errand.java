/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.security.runtime;

import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.replica.ReplicaContext;
import io.quorate.node.seam.PeerMessage;
import io.quorate.raft.log.Payload;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * Work that a node asks of a leader. The node repeats the question until it sees the effect, so failures get no answer.
 *
 * <pre>
 *   byte 0     127, with which no question or answer about consumer groups begins
 *   byte 1     the subject: a partition of the audit log, or 127 for the first administrator
 *   the rest   a record batch, or a command of the registry; empty in an answer
 * </pre>
 */
record Errand(long id, int subject, Payload content) {
    static final int BOOTSTRAP = 127;

    private static final byte MARK = 127;
    private static final int HEADER_BYTES = 2;

    /** Empty if the message is of another kind. */
    static Optional<Errand> in(PeerMessage.Exchange message) {
        ByteBuffer body = message.body().asReadOnlyBuffer();
        if (body.remaining() < HEADER_BYTES || body.get() != MARK) {
            return Optional.empty();
        }
        int subject = Byte.toUnsignedInt(body.get());
        byte[] content = new byte[body.remaining()];
        body.get(content);
        return Optional.of(new Errand(message.id(), subject, Payload.wrap(content)));
    }

    /** Sends the errand to the group's leader, if one is known. Runs {@code here} instead if this node leads. */
    void sendToLeader(ReplicaContext node, GroupName group, Runnable here) {
        node.locator().leaderOf(group).ifPresent(leader -> {
            if (leader.equals(node.self())) {
                here.run();
            } else {
                node.transport().send(leader, new PeerMessage.Question(id, body(content)));
            }
        });
    }

    PeerMessage.Answer done() {
        return new PeerMessage.Answer(id, body(Payload.EMPTY));
    }

    private Payload body(Payload rest) {
        byte[] body = new byte[HEADER_BYTES + rest.size()];
        rest.copyTo(ByteBuffer.wrap(body).put(MARK).put((byte) subject));
        return Payload.wrap(body);
    }
}

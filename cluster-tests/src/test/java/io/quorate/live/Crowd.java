/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;

/** Many connections to one port of a test's node. They send the same bytes in turns, and read nothing. */
final class Crowd implements AutoCloseable {
    private static final int TURN_BYTES = 16 << 10;

    private record Member(SocketChannel socket, ByteBuffer unsent) {}

    private final List<Member> members = new ArrayList<>();

    Crowd(int port, int size, byte[] bytes) throws IOException {
        try {
            for (int i = 0; i < size; i++) {
                SocketChannel socket = SocketChannel.open();
                members.add(new Member(socket, ByteBuffer.wrap(bytes)));
                socket.setOption(StandardSocketOptions.SO_RCVBUF, 4 << 10);
                socket.connect(new InetSocketAddress("127.0.0.1", port));
                socket.configureBlocking(false);
            }
        } catch (IOException failure) {
            close();
            throw failure;
        }
    }

    /** Sends until no socket takes more. */
    void send() {
        boolean sent = true;
        while (sent) {
            sent = false;
            for (Member member : members) {
                sent |= takeTurn(member);
            }
        }
    }

    private static boolean takeTurn(Member member) {
        ByteBuffer unsent = member.unsent();
        int count;
        try {
            count = unsent.hasRemaining()
                    ? member.socket().write(unsent.slice().limit(Math.min(TURN_BYTES, unsent.remaining())))
                    : 0;
        } catch (IOException closedByNode) {
            count = unsent.remaining();
        }
        unsent.position(unsent.position() + count);
        return count > 0;
    }

    @Override
    public void close() throws IOException {
        for (Member member : members) {
            member.socket().close();
        }
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.fake;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.ThreadLocalRandom;

/**
 * A loopback port that no other test gets, even while nothing listens there. The claim is the UDP port of the same
 * number, as in the other modules. The range is below the ports that the system gives to those who ask for any.
 */
public final class ClaimedPort implements AutoCloseable {
    private static final int FIRST_PORT = 10_000;
    private static final int PORTS = 20_000;
    private static final int TRIES = 100;

    private final DatagramSocket claim;
    private final int number;

    private ClaimedPort(int number) throws IOException {
        this.number = number;
        claim = new DatagramSocket(number, InetAddress.getLoopbackAddress());
        try {
            new ServerSocket(number, 1, InetAddress.getLoopbackAddress()).close();
        } catch (IOException taken) {
            claim.close();
            throw taken;
        }
    }

    public static ClaimedPort any() {
        for (int tries = 1; ; tries++) {
            try {
                return new ClaimedPort(FIRST_PORT + ThreadLocalRandom.current().nextInt(PORTS));
            } catch (IOException taken) {
                if (tries == TRIES) {
                    throw new UncheckedIOException(taken);
                }
            }
        }
    }

    public int number() {
        return number;
    }

    @Override
    public void close() {
        claim.close();
    }
}

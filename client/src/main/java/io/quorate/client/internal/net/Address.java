/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.net;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Where a client calls a node. {@code toString} gives the normal form, which {@link #parse} reads. */
public sealed interface Address permits HostAndPort, Address.Forwarded {
    /** A node that is reached through a bootstrap address. The node that answers there forwards the calls. */
    record Forwarded(int nodeId) implements Address {
        private static final Pattern TEXT = Pattern.compile("node ([1-9][0-9]{0,8})");

        @Override
        public String toString() {
            return "node " + nodeId;
        }
    }

    /** @throws io.quorate.client.InvalidAddressException naming what is wrong */
    static Address parse(String text) {
        Matcher node = Forwarded.TEXT.matcher(text);
        return node.matches() ? new Forwarded(Integer.parseInt(node.group(1))) : HostAndPort.parse(text);
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.groups;

import io.quorate.kafka.wire.Request;

/**
 * Kafka's client id and host of a member. A coordinator keeps both in one text, such as "billing at 192.0.2.7".
 *
 * @param host empty for a member of Quorate's own protocol
 */
record ClientLabel(String clientId, String host) {
    private static final String SEPARATOR = " at ";

    /** Leaves room for an address of IPv6, or for the random part of a member id. */
    private static final int MAX_ID_LENGTH = 140;

    /** A client may choose any id, and operators see it in terminals. So only printable ASCII is kept. */
    static ClientLabel of(Request<?> request) {
        StringBuilder id = new StringBuilder();
        request.clientId()
                .chars()
                .limit(MAX_ID_LENGTH)
                .forEach(character -> id.append(character >= ' ' && character <= '~' ? (char) character : '?'));
        return new ClientLabel(id.toString(), request.connection().origin().address());
    }

    static ClientLabel parse(String text) {
        int at = text.lastIndexOf(SEPARATOR);
        return at < 0
                ? new ClientLabel(text, "")
                : new ClientLabel(text.substring(0, at), text.substring(at + SEPARATOR.length()));
    }

    String text() {
        return clientId + SEPARATOR + host;
    }

    /** Kafka writes a slash before the address. */
    String kafkaHost() {
        return host.isEmpty() ? "" : "/" + host;
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.source;

/** The place of one broker. The host has no brackets. */
record Address(String host, int port) {
    /** As a source's file has it. */
    @Override
    public String toString() {
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }
}

/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How do clients reach a node over HTTP?
 *
 * <p>Each request becomes a gRPC call to the node's own client port. So both protocols have the same rights, limits,
 * refusals and forwarding. Jetty's threads only move bytes. All state belongs to the <em>HTTP loop</em>, a second event loop
 * that keeps the work on JSON away from replication.
 *
 * <p>Read {@code Routes} first: it is the whole API. Then follow a request from
 * {@link io.quorate.node.protocol.http.HttpServer} through {@code Router} to {@code Translator}.
 */
@NullMarked
package io.quorate.node.protocol.http;

import org.jspecify.annotations.NullMarked;

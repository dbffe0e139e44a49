/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Do the clients of Kafka work unchanged? Start at {@link io.quorate.kafka.clients.ClientsTest}.
 *
 * <p>Each client has a small driver, here or in {@code cluster-tests/programs}. Its arguments are a verb
 * and options of the form {@code name=value}. It ends when its input ends, with the status 0 unless the client failed.
 *
 * <table>
 * <caption>Verbs</caption>
 * <tr><th>verb<th>options<th>a line of input<th>a line of output
 * <tr><td>produce<td>topic, compression<td>KEY VALUE
 *     <td>PARTITION OFFSET KEY VALUE of an acknowledged record, if the client tells
 * <tr><td>consume<td>topic, group, protocol, isolation<td><td>PARTITION OFFSET KEY VALUE
 * <tr><td>follow<td>topics (with commas), group, protocol<td><td>"ISOLATION TOPIC PARTITION has OFFSET" for a record, and
 *     "... at OFFSET" for a position, if the client tells. It reads with each isolation that the client has
 * <tr><td>transact<td>topic, transaction<td>"send KEY...", which begins a transaction if none is open, "commit" or "abort"
 *     <td>"done", or "failed" and the client's error
 * <tr><td>administer<td><td>a command and its arguments<td>the answer, or "done"
 * </table>
 *
 * <p>All verbs take {@code bootstrap}. TLS takes {@code ca}. A login takes {@code cert} and {@code key}, or
 * {@code mechanism}, {@code user} and {@code secret}. Drivers keep the defaults of their clients, except that members of
 * groups send heartbeats more often, so that a rebalance takes less time.
 */
package io.quorate.kafka.clients;

/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

/**
 * Everything that one client has written and read. Reads with {@link ReadConsistency#SESSION} or
 * {@link ReadConsistency#BOUNDED} never see less. The client keeps its session by itself. Thread-safe; no method waits.
 *
 * <p>To carry the guarantee to another process, send the {@link #token()} along with your message, and
 * {@link #merge} it there.
 *
 * <p>A token has room for 100 to 200 partitions, and keeps those that were created last. Reads of the others are
 * linearizable, which is safe but slower. A session covers records and their partitions, not the settings of topics or
 * the offsets of consumer groups.
 */
public interface Session {
    /**
     * Returns the session as text of at most 1,024 characters, which needs no escaping in an address or a header. It
     * covers each append whose acknowledgement you have got. It is empty if the client has done nothing yet.
     */
    String token();

    /**
     * Adds everything that another session had written or read. A token is not signed. One that is made up cannot
     * reveal or change records, but can make the reads of this session fail as INVALID_SESSION until {@link #reset()}.
     * Give a token from outside, such as a browser's, to {@link ReaderConfig#withSessionToken} instead.
     *
     * @param token from {@link #token()}, from a node or from the command line
     * @throws QuorateException INVALID_ARGUMENT if the token is damaged, INVALID_SESSION if it is from another cluster.
     *         The session stays as it is then
     */
    void merge(String token);

    /** Starts a new session. That is the way on after INVALID_SESSION, when the cluster was restored from a backup. */
    void reset();
}

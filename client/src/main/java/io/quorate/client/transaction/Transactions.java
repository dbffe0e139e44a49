/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.transaction;

import java.util.List;

/**
 * Inspects and aborts the transactions of all producers. Thread-safe. Each method waits for its answer, and throws
 * {@link io.quorate.client.QuorateException} if it is refused or out of time.
 */
public interface Transactions {
    /** All transactional ids, sorted. It fails if a coordinator cannot answer, so the list is never incomplete. */
    List<TransactionInfo> list();

    /** As {@link #list}, but only the ids with an open or ending transaction. */
    List<TransactionInfo> listUnfinished();

    /** Fails as UNKNOWN_TRANSACTION if there is no such id. */
    TransactionInfo describe(String transactionalId);

    /**
     * Aborts the open transaction of an id, and describes it afterwards. Its producer can go on with the next one. Fails
     * as INVALID_TRANSACTION_STATE if none is open.
     */
    TransactionInfo abort(String transactionalId);
}

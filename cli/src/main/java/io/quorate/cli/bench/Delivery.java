/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.bench;

/**
 * The records that the readers of a run have got after the warm-up.
 *
 * @param readers   how many
 * @param shape     the readers in words
 * @param fromStart whether they read alone, after the appends
 * @param records   of all readers together
 */
record Delivery(int readers, String shape, boolean fromStart, long records, long elapsedNanos) {
    double recordsPerSecond() {
        return elapsedNanos <= 0 ? 0 : records * 1e9 / elapsedNanos;
    }
}

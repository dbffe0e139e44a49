/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

/** A consumer without a {@link Gap.Handler} has met a gap. The partition stays before it. */
public final class GapException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient Gap gap;

    public GapException(Gap gap) {
        super(gap.describe() + "; to go on, seek or set ConsumerConfig.withGapHandler");
        this.gap = gap;
    }

    public Gap gap() {
        return gap;
    }
}

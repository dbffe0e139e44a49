/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.link;

import io.quorate.node.replication.group.FieldReader;
import io.quorate.node.replication.group.FieldWriter;

/**
 * The link's part of a partition's state. A command has all of it, so the next command makes up for a lost one.
 *
 * <pre>
 *   number | the source's topic id (text) | its epoch + 1 | end of the records | missed offsets | halt (text)
 *   released (flag) | the source's start
 * </pre>
 *
 * @param sourceStart the highest start of the source that lay beyond the end of the log; 0 if none has. The command comes
 *     before the skips that lead there. If a new leader lacks those, it must not count their offsets as missed again
 */
public record StoredLink(LinkState state, long sourceStart) {
    public static final StoredLink NONE = new StoredLink(LinkState.NONE, 0);

    public boolean wasLinked() {
        return state.number() > 0;
    }

    /** The state after a batch with records that ends at this offset. */
    public StoredLink afterRecords(long nextOffset) {
        return state.isFollowing() ? with(state.sourceEpoch(), nextOffset, state.halt(), false) : this;
    }

    /** Another attachment goes on where the last one has stopped, unless producers may have appended since. */
    StoredLink following(long number, String sourceTopicId) {
        LinkState kept = state.isFollowing() ? state : LinkState.NONE;
        return new StoredLink(
                new LinkState(
                        number, sourceTopicId, kept.sourceEpoch(), kept.recordsEnd(), kept.missedOffsets(), "", false),
                sourceStart);
    }

    StoredLink inEpoch(int epoch) {
        return with(epoch, state.recordsEnd(), state.halt(), false);
    }

    /** @param start the source's, which is above the log's next offset */
    StoredLink overtaken(long start, long nextOffset) {
        long known = Math.max(nextOffset, sourceStart);
        long missed = nextOffset == 0 ? 0 : Math.max(0, start - known);
        return new StoredLink(
                new LinkState(
                        state.number(),
                        state.sourceTopicId(),
                        LinkState.NO_EPOCH,
                        state.recordsEnd(),
                        state.missedOffsets() + missed,
                        state.halt(),
                        false),
                Math.max(start, sourceStart));
    }

    StoredLink halted(String reason) {
        return with(state.sourceEpoch(), state.recordsEnd(), reason, false);
    }

    StoredLink released() {
        return with(state.sourceEpoch(), state.recordsEnd(), state.halt(), true);
    }

    private StoredLink with(int epoch, long recordsEnd, String halt, boolean isReleased) {
        return new StoredLink(
                new LinkState(
                        state.number(),
                        state.sourceTopicId(),
                        epoch,
                        recordsEnd,
                        state.missedOffsets(),
                        halt,
                        isReleased),
                sourceStart);
    }

    public FieldWriter write(FieldWriter out) {
        return out.number(state.number())
                .text(state.sourceTopicId())
                .number(state.sourceEpoch() + 1L)
                .number(state.recordsEnd())
                .number(state.missedOffsets())
                .text(state.halt())
                .flag(state.isReleased())
                .number(sourceStart);
    }

    public static StoredLink read(FieldReader in) {
        return new StoredLink(
                new LinkState(
                        in.number(),
                        in.text(),
                        (int) (in.number() - 1),
                        in.number(),
                        in.number(),
                        in.text(),
                        in.flag()),
                in.number());
    }
}

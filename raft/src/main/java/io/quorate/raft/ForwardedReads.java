/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.raft;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The reads of a follower's driver. The follower asks its leader for a read index, once for all reads of a turn. It
 * gives up a question that is not answered within two minimum election timeouts; the driver may ask again.
 *
 * <p>Question ids start at a random number, so that a late answer to a question from before a restart matches none.
 * Belongs to one leader of one term.
 */
final class ForwardedReads {
    /** The most questions that may be unanswered at a time. Further reads wait and share the next one. */
    private static final int MAX_QUESTIONS = 16;

    private final Prng prng;
    private final int patienceTicks;
    /** Unanswered questions, oldest first. */
    private final ArrayDeque<Question> asked = new ArrayDeque<>(0);
    /** Request ids of reads that wait for the next question. All followers without reads share one empty list. */
    private List<Long> collecting = List.of();
    /** Empty before the first question. */
    private Optional<Long> lastReadId = Optional.empty();
    /** Ticks since this object was made. */
    private int now;

    /** A question to the leader, when it was asked, and the reads that wait for its answer. */
    private record Question(long readId, int askedAt, List<Long> requestIds) {}

    /** @param patienceTicks after which an unanswered question is given up */
    ForwardedReads(Prng prng, int patienceTicks) {
        this.prng = prng;
        this.patienceTicks = patienceTicks;
    }

    void add(long requestId) {
        if (collecting.isEmpty()) {
            collecting = new ArrayList<>();
        }
        collecting.add(requestId);
    }

    boolean isEmpty() {
        return collecting.isEmpty() && asked.isEmpty();
    }

    boolean canAsk() {
        return !collecting.isEmpty() && asked.size() < MAX_QUESTIONS;
    }

    /** Puts all waiting reads into one question and returns its id. Only while {@link #canAsk}. */
    long ask() {
        long readId = lastReadId.map(last -> last + 1).orElseGet(prng::nextLong);
        lastReadId = Optional.of(readId);
        asked.addLast(new Question(readId, now, collecting));
        collecting = List.of();
        return readId;
    }

    /** Removes and returns the reads of a question. None if there is no such question, or if it was given up. */
    List<Long> answered(long readId) {
        for (Question question : asked) {
            if (question.readId() == readId) {
                asked.remove(question);
                return question.requestIds();
            }
        }
        return List.of();
    }

    /** Counts one tick. Removes and returns the reads whose question was not answered in time. */
    List<Long> tick() {
        now++;
        List<Long> expired = new ArrayList<>();
        while (!asked.isEmpty() && now - asked.peekFirst().askedAt() >= patienceTicks) {
            expired.addAll(asked.removeFirst().requestIds());
        }
        return expired;
    }

    /** Removes and returns all reads. */
    List<Long> abandon() {
        List<Long> all = new ArrayList<>();
        asked.forEach(question -> all.addAll(question.requestIds()));
        all.addAll(collecting);
        asked.clear();
        collecting = List.of();
        return all;
    }
}

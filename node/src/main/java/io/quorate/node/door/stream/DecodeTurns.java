/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.door.stream;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.seam.EventLoop;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives reads their turns on the decode thread, one response each, in order of arrival. Only a few jobs are under way,
 * which limits the memory of their results whatever the number of reads. Event loop only.
 */
final class DecodeTurns {
    private static final Logger LOG = LoggerFactory.getLogger(DecodeTurns.class);

    /** The thread works on one job while the result of the other is on its way back. */
    private static final int MAX_AT_ONCE = 2;

    /** A read that needs decoding. A job that is under way is answered even if the read has ended. */
    interface Reader {
        Decoder decoder();

        Decoder.Job nextJob();

        void onDecoded(Decoder.Decoded decoded);

        void onRefused(Refusal refusal);
    }

    private final EventLoop loop;
    private final Executor thread;
    private final Set<Reader> waiting = new LinkedHashSet<>();
    private final Set<Reader> underWay = new LinkedHashSet<>();

    /** @param thread runs one task at a time */
    DecodeTurns(EventLoop loop, Executor thread) {
        this.loop = loop;
        this.thread = thread;
    }

    /** Queues the reader, unless it waits or is served already. */
    void request(Reader reader) {
        if (!underWay.contains(reader)) {
            waiting.add(reader);
            startJobs();
        }
    }

    void forget(Reader reader) {
        waiting.remove(reader);
    }

    private void startJobs() {
        while (underWay.size() < MAX_AT_ONCE && !waiting.isEmpty()) {
            Reader reader = waiting.iterator().next();
            waiting.remove(reader);
            underWay.add(reader);
            Decoder decoder = reader.decoder();
            Decoder.Job job = reader.nextJob();
            thread.execute(() -> {
                Result<Decoder.Decoded> result = decode(decoder, job);
                loop.execute(() -> deliver(reader, result));
            });
        }
    }

    /** Runs on the decode thread. The bytes are a client's, so a failure ends one read and not the node. */
    private static Result<Decoder.Decoded> decode(Decoder decoder, Decoder.Job job) {
        try {
            return decoder.decode(job);
        } catch (RuntimeException failure) {
            LOG.error("cannot decode the batch at offset {}", job.fromOffset(), failure);
            return new Result.Refused<>(Refusal.internalError());
        }
    }

    private void deliver(Reader reader, Result<Decoder.Decoded> result) {
        underWay.remove(reader);
        try {
            result.ifOkOrElse(reader::onDecoded, reader::onRefused);
        } catch (RuntimeException bug) {
            LOG.error("a read failed", bug);
            reader.onRefused(Refusal.internalError());
        }
        startJobs();
    }
}

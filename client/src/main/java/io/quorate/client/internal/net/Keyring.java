/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.net;

import io.quorate.client.Credentials;
import io.quorate.client.Tls;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The present certificates and credentials of a client that uses TLS. Thread-safe.
 *
 * <p>A thread of its own reads their files every second, since the client's loop must not wait for a disk. If a file
 * cannot be used, perhaps because it is half written, its last good content stays in force.
 */
final class Keyring implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Keyring.class);

    /** At the level DEBUG, this logger of gRPC prints all headers and the start of each message. */
    private static final String FRAME_LOGGER = "io.grpc.netty.shaded.io.grpc.netty.NettyClientHandler";

    private final Optional<Credentials> credentials;
    private final ScheduledThreadPoolExecutor reader;

    private volatile TlsMaterial material;
    private volatile Optional<String> authorization;

    /** The problems of the last look at the files. Each is logged once. Only the reading thread uses this. */
    private List<String> problems = List.of();

    /** @throws IllegalArgumentException if a file cannot be used */
    Keyring(Tls tls, Optional<Credentials> credentials) {
        if (LoggerFactory.getLogger(FRAME_LOGGER).isDebugEnabled()) {
            LOG.warn("gRPC writes passwords and tokens into this log; set the logger {} to INFO", FRAME_LOGGER);
        }
        this.credentials = credentials;
        this.material = new TlsMaterial(tls);
        this.authorization = credentials.map(Credentials::authorization);
        this.reader = new ScheduledThreadPoolExecutor(1, task -> {
            Thread thread = new Thread(task, "quorate-client-files");
            thread.setDaemon(true);
            return thread;
        });
        reader.scheduleWithFixedDelay(this::reload, 1, 1, TimeUnit.SECONDS);
    }

    /** The same object until a certificate changes. */
    TlsMaterial material() {
        return material;
    }

    Optional<String> authorization() {
        return authorization;
    }

    /** Reads the files now. The future completes afterwards, or after five seconds if a disk or issuer hangs. */
    CompletableFuture<Void> refresh() {
        try {
            return CompletableFuture.runAsync(this::reload, reader).orTimeout(5, TimeUnit.SECONDS);
        } catch (RejectedExecutionException closed) {
            return CompletableFuture.completedFuture(null);
        }
    }

    private void reload() {
        List<String> known = problems;
        problems = new ArrayList<>();
        TlsMaterial present = material;
        attempt(() -> material = present.renewed(), known);
        attempt(() -> authorization = credentials.map(Credentials::authorization), known);
    }

    private void attempt(Runnable reading, List<String> known) {
        try {
            reading.run();
        } catch (RuntimeException | Error e) {
            // Anything that escapes would end the schedule without a word.
            String problem = e instanceof IllegalArgumentException ? String.valueOf(e.getMessage()) : e.toString();
            problems.add(problem);
            if (!known.contains(problem)) {
                LOG.warn("the client goes on with its earlier certificates and credentials: {}", problem);
            }
        }
    }

    @Override
    public void close() {
        reader.shutdown();
    }
}

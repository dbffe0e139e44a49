/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.tls;

import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import io.quorate.node.config.TlsConfig;
import io.quorate.raft.log.NodeId;
import io.quorate.wire.tls.Pem;
import io.quorate.wire.tls.TlsFileException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Follows a node's TLS files. Unusable files never replace good ones. One thread refreshes; any thread reads. */
final class TlsFiles {
    private static final Logger LOG = LoggerFactory.getLogger(TlsFiles.class);

    /** The node warns in the last tenth of a certificate's life. */
    private static final int LAST_PART = 10;

    private static final Duration WARNING_INTERVAL = Duration.ofDays(1);

    private final TlsConfig config;
    private final Supplier<TlsMaterial> load;
    private volatile TlsMaterial material;
    private volatile String problem = "";

    /** The bytes of the files in use. Their times would miss a swapped link, as Kubernetes makes it. */
    private List<ByteBuffer> loaded;

    private String lastFailure = "";
    private Instant nextWarning = Instant.MIN;

    /** @throws TlsFileException if the files are unusable */
    TlsFiles(TlsConfig config, String cluster, NodeId self, SslProvider provider) {
        this.config = config;
        this.load = () -> new TlsMaterial(config, cluster, self, provider);
        this.loaded = contents();
        this.material = load.get();
    }

    TlsMaterial material() {
        return material;
    }

    /** Why the present files are not in use; empty if they are. */
    String problem() {
        return problem;
    }

    /** Reads the files, and uses them if they have changed. */
    void refresh(Instant now) {
        String failure = "";
        try {
            List<ByteBuffer> present = contents();
            if (!present.equals(loaded)) {
                material = load.get();
                loaded = present;
                nextWarning = Instant.MIN;
                LOG.info("read the changed TLS files; {} is valid until {}", config.certFile(), material.expires());
            }
            problem = "";
        } catch (TlsFileException unusable) {
            failure = String.valueOf(unusable.getMessage());
            report(failure);
        }
        lastFailure = failure;
        warnOfExpiry(now);
    }

    /** A single failure is normal, because a key and its certificate are replaced one after the other. */
    private void report(String failure) {
        if (!lastFailure.isEmpty() && !failure.equals(problem)) {
            problem = failure;
            LOG.warn("the earlier TLS files stay in use: {}", failure);
        }
    }

    private void warnOfExpiry(Instant now) {
        Instant end = material.expires();
        Duration life = Duration.between(material.certificate().getNotBefore().toInstant(), end);
        if (now.isAfter(end.minus(life.dividedBy(LAST_PART))) && now.isAfter(nextWarning)) {
            nextWarning = now.plus(WARNING_INTERVAL);
            LOG.warn(
                    "{} is valid only until {}, and new connections fail after that; replace it",
                    config.certFile(),
                    end);
        }
    }

    private List<ByteBuffer> contents() {
        return Stream.of(config.certFile(), config.keyFile(), config.caFile())
                .map(Pem::bytesOf)
                .map(ByteBuffer::wrap)
                .toList();
    }
}

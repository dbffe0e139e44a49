/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.net;

import static java.util.Objects.requireNonNull;

import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.quorate.client.Tls;
import io.quorate.wire.text.FileKind;
import io.quorate.wire.text.TextFile;
import io.quorate.wire.tls.Certificates;
import io.quorate.wire.tls.CertifiedKey;
import io.quorate.wire.tls.KeyPassword;
import io.quorate.wire.tls.Pem;
import io.quorate.wire.tls.Trust;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The content of a client's TLS files at one moment, ready for handshakes. */
final class TlsMaterial {
    private final Tls files;
    private final List<X509Certificate> authorities;
    private final List<X509Certificate> chain;
    private final SslContext context;

    /** The bytes of the files. To decrypt them every second would take too long. Only the renewing thread uses this. */
    private List<ByteBuffer> seen;

    /** @throws IllegalArgumentException if a file cannot be used */
    TlsMaterial(Tls files) {
        this.files = files;
        this.seen = contents();
        this.authorities = files.caFile()
                .map(file -> Trust.authoritiesIn(file, files.keyPasswordFile()))
                .orElse(List.of());
        Optional<CertifiedKey> own = files.identity().map(this::readValid);
        this.chain = own.map(CertifiedKey::chain).orElse(List.of());
        try {
            SslContextBuilder builder = GrpcSslContexts.forClient()
                    .protocols("TLSv1.3", "TLSv1.2")
                    .trustManager(new NodeTrust(
                            authorities, files.caFile().map(Path::toString).orElse("the JVM's trust store")));
            own.ifPresent(key -> builder.keyManager(key.keyManager()));
            this.context = builder.build();
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalArgumentException("TLS cannot be set up: " + e.getMessage(), e);
        }
    }

    SslContext context() {
        return context;
    }

    /**
     * Reads the files again. Returns this object if their certificates are the same.
     *
     * @throws IllegalArgumentException if a file cannot be used, for example a new certificate beside the old key
     */
    TlsMaterial renewed() {
        List<ByteBuffer> present = contents();
        if (!present.equals(seen)) {
            TlsMaterial next = new TlsMaterial(files);
            if (!authorities.equals(next.authorities) || !chain.equals(next.chain)) {
                return next;
            }
            seen = present;
        }
        return this;
    }

    private List<ByteBuffer> contents() {
        Stream<byte[]> certificates = Stream.concat(
                        files.caFile().stream(),
                        files.identity().stream().flatMap(own -> Stream.of(own.certFile(), own.keyFile())))
                .map(TlsMaterial::rereadable)
                .map(Pem::bytesOf);
        // A pipe would be empty, or block, when it is read again.
        files.keyPasswordFile().ifPresent(TlsMaterial::rereadable);
        return Stream.concat(certificates, files.keyPasswordFile().map(KeyPassword::bytesOf).stream())
                .map(ByteBuffer::wrap)
                .toList();
    }

    /** The alert of a node would not tell the cause. */
    private CertifiedKey readValid(Tls.Identity identity) {
        CertifiedKey own = CertifiedKey.read(identity.certFile(), identity.keyFile(), files.keyPasswordFile());
        own.requireFit(identity.certFile(), Certificates.Usage.CLIENT);
        return own;
    }

    private static Path rereadable(Path file) {
        FileKind kind;
        try {
            kind = FileKind.of(file);
        } catch (UncheckedIOException unknown) {
            throw new IllegalArgumentException(
                    file + " " + TextFile.whyUnreadable(requireNonNull(unknown.getCause())), unknown);
        }
        if (kind == FileKind.DIRECTORY || kind == FileKind.OTHER) {
            throw new IllegalArgumentException(file + " is a pipe or directory; name a file, which can be read again");
        }
        return file;
    }
}

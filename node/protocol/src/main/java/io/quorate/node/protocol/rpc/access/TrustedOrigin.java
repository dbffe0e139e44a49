/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.quorate.node.door.login.ClientCertificate;
import io.quorate.node.door.login.Origin;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Lets another port of this process, such as HTTP, tell the client port where a request came from. That port has no
 * identity of its own: its client's credentials are checked like all others. Any thread.
 */
public final class TrustedOrigin {
    private static final Metadata.Key<String> HEADER =
            Metadata.Key.of("quorate-origin", Metadata.ASCII_STRING_MARSHALLER);

    /** The page for which the HTTP server makes a call, such as "Metrics". It counts only beside a vouched origin. */
    public static final Metadata.Key<String> PAGE = Metadata.Key.of("quorate-page", Metadata.ASCII_STRING_MARSHALLER);

    private static final int SECRET_BYTES = 16;

    /** Never leaves this process. A header without it is ignored. */
    private final String secret;

    /** @param random fills an array with bytes that nobody can guess */
    public TrustedOrigin(Consumer<byte[]> random) {
        byte[] bytes = new byte[SECRET_BYTES];
        random.accept(bytes);
        this.secret = HexFormat.of().formatHex(bytes);
    }

    /** Adds the origin to the headers of a call to this node's own client port. */
    public void vouch(Metadata headers, Origin origin) {
        StringBuilder text =
                new StringBuilder(secret + " " + origin.address() + " " + origin.port() + " " + origin.encrypted());
        origin.certificate().ifPresent(certificate -> {
            text.append(' ').append(certificate.issuedMillis());
            text.append(' ').append(certificate.expiresMillis()).append(' ').append(certificate.serial());
            text.append(' ').append(URLEncoder.encode(certificate.subject(), UTF_8));
            certificate.sans().forEach(san -> text.append(' ').append(san));
        });
        headers.put(HEADER, text.toString());
    }

    /** Returns the origin that was vouched for, or else the call's own connection. */
    public Origin originOf(Metadata headers, Attributes call) {
        return vouched(headers)
                .map(TrustedOrigin::parse)
                .orElseGet(() -> Origin.of(
                        call.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR), call.get(Grpc.TRANSPORT_ATTR_SSL_SESSION)));
    }

    /** Returns the page for which this process has made the call. */
    public Optional<String> pageOf(Metadata headers) {
        return Optional.ofNullable(headers.get(PAGE))
                .filter(page -> vouched(headers).isPresent());
    }

    private Optional<List<String>> vouched(Metadata headers) {
        return Optional.ofNullable(headers.get(HEADER))
                .map(text -> List.of(text.split(" ", -1)))
                .filter(fields -> MessageDigest.isEqual(
                        secret.getBytes(UTF_8), fields.get(0).getBytes(UTF_8)));
    }

    private static Origin parse(List<String> fields) {
        Optional<ClientCertificate> certificate = fields.size() > 4
                ? Optional.of(new ClientCertificate(
                        fields.subList(8, fields.size()),
                        URLDecoder.decode(fields.get(7), UTF_8),
                        Long.parseLong(fields.get(4)),
                        Long.parseLong(fields.get(5)),
                        fields.get(6)))
                : Optional.empty();
        return new Origin(
                fields.get(1), Integer.parseInt(fields.get(2)), Boolean.parseBoolean(fields.get(3)), certificate);
    }
}

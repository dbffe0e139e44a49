/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.net.IDN;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Encodes the names for which a certificate is valid (RFC 5280, 4.2.1.6). It never looks up a host. */
final class AlternativeNames {
    private static final int DNS_NAME = 2;
    private static final int IP_ADDRESS = 7;
    private static final int MAX_HOST_LENGTH = 253;
    private static final String OCTET = "(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])";
    private static final String LABEL = "[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?";
    private static final Pattern IPV4 = Pattern.compile(OCTET + "(\\." + OCTET + "){3}");
    private static final Pattern IPV6 = Pattern.compile("\\[?([0-9a-f]*:[0-9a-f]*:[0-9a-f:.]*)]?");
    private static final Pattern HOST = Pattern.compile("(?![0-9.]+$)((\\*\\.)?" + LABEL + "(\\." + LABEL + ")*)\\.?");

    private AlternativeNames() {}

    static byte[] of(String uri, List<String> hosts) {
        return Der.sequence(Stream.concat(
                        Stream.of(text(Identities.URI_NAME, uri)),
                        hosts.stream().distinct().map(AlternativeNames::host))
                .toArray(byte[][]::new));
    }

    private static byte[] host(String given) {
        try {
            String host = IDN.toASCII(given.strip()).toLowerCase(Locale.ROOT);
            Matcher name = HOST.matcher(host);
            if (host.length() <= MAX_HOST_LENGTH && name.matches()) {
                return text(DNS_NAME, name.group(1));
            }
            Matcher ipv6 = IPV6.matcher(host);
            if (ipv6.matches() || IPV4.matcher(host).matches()) {
                InetAddress address = InetAddress.getByName(ipv6.matches() ? "[" + ipv6.group(1) + "]" : host);
                if (!address.isAnyLocalAddress()) {
                    return Der.value(Der.PLAIN_FIELD + IP_ADDRESS, address.getAddress());
                }
            }
        } catch (UnknownHostException | IllegalArgumentException malformed) {
            throw new IllegalArgumentException(noHost(given), malformed);
        }
        throw new IllegalArgumentException(noHost(given));
    }

    private static String noHost(String given) {
        return "\"" + given
                + "\" cannot be a host in a certificate; give the IP address or name that clients dial, without a port; a name has letters, digits, '-' and '.'";
    }

    private static byte[] text(int kind, String name) {
        return Der.value(Der.PLAIN_FIELD + kind, name.getBytes(US_ASCII));
    }
}

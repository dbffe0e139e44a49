/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.net;

import io.grpc.netty.shaded.io.netty.util.NetUtil;
import io.quorate.client.InvalidAddressException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The address of a node, as users write it.
 *
 * @param host name, IPv4 address, or IPv6 address without brackets
 */
public record HostAndPort(String host, int port) implements Address {
    private static final int DEFAULT_PORT = 7400;
    private static final String SCHEME = "quorate://";
    /** A comma or semicolon, with or without spaces around it, or only spaces. */
    private static final Pattern SEPARATOR = Pattern.compile("\\s*[,;]\\s*|\\s+");

    private static final Pattern DIGITS = Pattern.compile("[0-9]+");

    /**
     * Parses {@code host:port}, {@code host}, {@code [ipv6]:port} or {@code ipv6}, with or without the scheme and a
     * slash at the end.
     *
     * @throws InvalidAddressException naming what is wrong
     */
    public static HostAndPort parse(String text) {
        String address = withoutSchemeAndSlash(text.strip());
        if (address.isEmpty()) {
            throw invalid(text, "it is empty; write host:port");
        }
        int scheme = address.indexOf("://");
        if (scheme >= 0) {
            throw invalid(text, "its scheme is '" + address.substring(0, scheme) + "'; write host:port or " + SCHEME);
        }
        if (address.indexOf('/') >= 0) {
            throw invalid(text, "nothing can follow the port; write host:port");
        }
        return address.startsWith("[") ? bracketed(text, address) : plain(text, address);
    }

    private static String withoutSchemeAndSlash(String text) {
        boolean hasScheme = text.regionMatches(true, 0, SCHEME, 0, SCHEME.length());
        String rest = hasScheme ? text.substring(SCHEME.length()) : text;
        return rest.endsWith("/") ? rest.substring(0, rest.length() - 1) : rest;
    }

    private static HostAndPort bracketed(String text, String address) {
        int end = address.indexOf(']');
        String host = end < 0 ? "" : address.substring(1, end);
        String rest = address.substring(end + 1);
        if (!isIpv6(host) || !rest.isEmpty() && !rest.startsWith(":")) {
            throw invalid(text, "an IPv6 address is written [address]:port");
        }
        return new HostAndPort(host, rest.isEmpty() ? DEFAULT_PORT : port(text, rest.substring(1)));
    }

    private static HostAndPort plain(String text, String address) {
        int colon = address.lastIndexOf(':');
        if (colon < 0) {
            return named(text, address, DEFAULT_PORT);
        }
        String before = address.substring(0, colon);
        if (before.indexOf(':') < 0) {
            return named(text, before, port(text, address.substring(colon + 1)));
        }
        // Without brackets, the last group of an IPv6 address may be meant as the port. Only a text with one meaning is
        // accepted.
        boolean isAddress = isIpv6(address);
        boolean isAddressAndPort = isIpv6(before);
        if (isAddress == isAddressAndPort) {
            throw invalid(
                    text,
                    isAddress
                            ? "it may be an IPv6 address, or one with a port; write [" + before + "]:"
                                    + address.substring(colon + 1) + " or [" + address + "]"
                            : "an IPv6 address is written [address]:port");
        }
        return isAddress
                ? new HostAndPort(address, DEFAULT_PORT)
                : new HostAndPort(before, port(text, address.substring(colon + 1)));
    }

    private static boolean isIpv6(String host) {
        return NetUtil.isValidIpV6Address(host);
    }

    private static HostAndPort named(String text, String host, int port) {
        if (host.isEmpty()) {
            throw invalid(text, "it has no host; write host:port");
        }
        if (DIGITS.matcher(host).matches()) {
            throw invalid(
                    text, "'" + host + "' is not a host; write localhost:" + host + " if it is a port of this machine");
        }
        if (!canBeDialled(host)) {
            throw invalid(
                    text,
                    "'" + host
                            + "' is not a host name: letters, digits, '-' and '.' make one, and the last part begins with a"
                            + " letter");
        }
        return new HostAndPort(host, port);
    }

    /** Whether gRPC can make a URI of the host, which it needs for a connection. */
    private static boolean canBeDialled(String host) {
        try {
            return host.equals(new URI(null, null, host, DEFAULT_PORT, null, null, null).getHost());
        } catch (URISyntaxException e) {
            return false;
        }
    }

    private static int port(String text, String digits) {
        if (!DIGITS.matcher(digits).matches()) {
            throw invalid(text, "'" + digits + "' is not a port");
        }
        int port = digits.length() > 5 ? 0 : Integer.parseInt(digits);
        if (port == 0 || port > 65_535) {
            throw invalid(text, "port " + digits + " is not within 1 to 65535");
        }
        return port;
    }

    /** Parses a list of addresses. Returns them in their normal form. */
    public static List<String> parseUri(String uri) {
        List<String> addresses = new ArrayList<>();
        for (String address : SEPARATOR.split(withoutSchemeAndSlash(uri.strip()), -1)) {
            addresses.add(parse(address).toString());
        }
        return addresses;
    }

    private static InvalidAddressException invalid(String text, String problem) {
        return new InvalidAddressException("'" + text + "' is not an address of a node: " + problem);
    }

    @Override
    public String toString() {
        return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
    }
}

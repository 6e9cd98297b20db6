package io.cairn.engine.net;

import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.regex.Pattern;

/**
 * Parses and formats HOST:PORT endpoints. An IPv6 address is written in brackets.
 *
 * <p>Decoding rejects invalid UTF-8. Such bytes would grow when encoded again and could exceed {@link #LENGTH_MAX}; in a configuration entry, every
 * member of the cluster would then reject the endpoint.
 */
public final class Endpoints {
    /** Maximum length of an encoded endpoint, in bytes. */
    public static final int LENGTH_MAX = 260;

    private static final int PORT_MAX = 65_535;
    private static final Pattern IPV4 = Pattern.compile("\\d{1,3}(\\.\\d{1,3}){3}");

    private Endpoints() {
    }

    /** Decodes an endpoint. Returns null if the bytes are too long or are not valid UTF-8. */
    public static String decode(final byte[] bytes) {
        final String text = new String(bytes, StandardCharsets.UTF_8);
        return bytes.length <= LENGTH_MAX && Arrays.equals(bytes, text.getBytes(StandardCharsets.UTF_8)) ? text : null;
    }

    /** Formats HOST:PORT, adding brackets to an IPv6 address that has none. */
    public static String of(final String host, final int port) {
        return (host.indexOf(':') < 0 || host.startsWith("[") ? host : "[" + host + "]") + ":" + port;
    }

    /** Returns the host of HOST:PORT, including any brackets, or an empty string if there is no host. */
    public static String host(final String endpoint) {
        return endpoint.substring(0, Math.max(0, endpoint.lastIndexOf(':')));
    }

    /** Returns the port of HOST:PORT, or -1 if the endpoint is malformed. An IPv6 address without brackets counts as malformed. */
    public static int port(final String endpoint) {
        final String host = host(endpoint);
        final boolean isUnbracketedIpv6 = host.indexOf(':') >= 0 && !(host.startsWith("[") && host.endsWith("]"));
        if (host.isEmpty() || isUnbracketedIpv6) {
            return -1;
        }
        try {
            final int port = Integer.parseInt(endpoint.substring(host.length() + 1));
            return port >= 0 && port <= PORT_MAX ? port : -1;
        } catch (final NumberFormatException ex) {
            return -1;
        }
    }

    /** Returns a suffix for the error message about a rejected endpoint: advice to add brackets if it has a bare IPv6 address, else empty. */
    public static String ipv6Hint(final String endpoint) {
        final String host = host(endpoint);
        final String mended = "[" + host + "]" + endpoint.substring(host.length());
        final String advice = isIpv6(host) && port(mended) >= 0 ? mended : isIpv6(endpoint) ? "[" + endpoint + "]:PORT" : null;
        return advice == null ? "" : "; put an IPv6 address in brackets: " + advice;
    }

    private static boolean isIpv6(final String text) {
        try {
            return ("[" + text + "]").equals(new URI("//[" + text + "]").getHost());
        } catch (final URISyntaxException malformed) {
            return false;
        }
    }

    /** Returns true if the host is a literal IP address, which needs no DNS lookup. */
    public static boolean isAddress(final String host) {
        return host.startsWith("[") || IPV4.matcher(host).matches();
    }
}

package io.cairn.engine.net.driver;

import io.cairn.engine.net.Endpoints;

import java.net.InetAddress;
import java.net.UnknownHostException;

/**
 * Chooses the maximum datagram length (Aeron's MTU): the configured value, or a default that the path should carry without IP fragmentation. Longer
 * datagrams raise throughput, because the kernel's cost is mostly per datagram.
 */
public final class Datagrams {
    /** The configured value that selects the default length for the destination: 8,192 bytes on the loopback, otherwise 1,216. */
    public static final int BY_NETWORK = 0;

    /** Smallest datagram length that may be configured, in bytes. */
    public static final int LENGTH_MIN = 512;
    /** Datagram lengths must be a multiple of this many bytes. */
    public static final int LENGTH_UNIT = 32;

    /** Fits the minimum MTU of IPv6, 1,280 bytes, which common tunnels and overlay networks provide. */
    private static final int NETWORK_LENGTH = 1_216;
    private static final int LOOPBACK_LENGTH = 8_192;

    private Datagrams() {
    }

    /**
     * Returns the maximum datagram length for a destination given as ADDRESS:PORT.
     *
     * @param configured a length in bytes, or {@link #BY_NETWORK}.
     */
    public static int length(final int configured, final String place) {
        if (configured != BY_NETWORK) {
            return configured;
        }
        return isLoopback(Endpoints.host(place)) ? LOOPBACK_LENGTH : NETWORK_LENGTH;
    }

    /**
     * Returns the maximum datagram length for a destination host.
     *
     * @param configured a length in bytes, or {@link #BY_NETWORK}.
     */
    public static int length(final int configured, final InetAddress host) {
        return configured != BY_NETWORK ? configured : host.isLoopbackAddress() ? LOOPBACK_LENGTH : NETWORK_LENGTH;
    }

    /** Returns the largest datagram length that any destination can get under the configured value. */
    static int lengthMax(final int configured) {
        return configured == BY_NETWORK ? LOOPBACK_LENGTH : configured;
    }

    private static boolean isLoopback(final String address) {
        try {
            return Endpoints.isAddress(address) && InetAddress.getByName(address).isLoopbackAddress();
        } catch (final UnknownHostException ex) {
            return false;
        }
    }
}

package io.cairn.engine.net.driver;

import io.cairn.engine.config.ConfigException;
import io.cairn.wal.io.system.NativeMemory;
import org.agrona.UnsafeApi;

import java.nio.channels.NetworkChannel;

/** Finds out whether Linux can move a run of datagrams through a socket with one system call. See udp(7). */
final class UdpOffload {
    /** The system property that turns the offload off if it is {@code false}. */
    static final String PROPERTY = "io.cairn.udpOffload";
    static final int NONE = -1;
    static final int SOL_UDP = 17;
    static final int UDP_SEGMENT = 103;
    static final int UDP_GRO = 104;

    private UdpOffload() {
    }

    /** Returns the file descriptor of an open socket that can send runs, or {@link #NONE}. */
    static int descriptorOf(final NetworkChannel socket) {
        if (!isWanted() || !NativeMemory.hasNativeCode()) {
            return NONE;
        }
        try {
            final int fd = UnsafeApi.getInt(socket, UnsafeApi.objectFieldOffset(socket.getClass().getDeclaredField("fdVal")));
            // Only reading the option tells: a system without it may accept the request, and then send a run as one long datagram.
            return SocketCalls.option(fd, SOL_UDP, UDP_SEGMENT) < 0 ? NONE : fd;
        } catch (final NoSuchFieldException ex) {
            return NONE;
        }
    }

    /** @throws ConfigException if the property has another value than true or false. */
    static boolean isWanted() {
        final String value = System.getProperty(PROPERTY, "true").strip();
        if (!value.equalsIgnoreCase("true") && !value.equalsIgnoreCase("false")) {
            throw new ConfigException("the system property " + PROPERTY + " is '" + value + "': set it to true or false");
        }
        return Boolean.parseBoolean(value);
    }
}

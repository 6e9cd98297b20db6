package io.cairn.engine.net.driver;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.StandardSocketOptions;
import java.nio.channels.DatagramChannel;

/**
 * The sizes of the UDP socket buffers that the operating system grants. A media driver that asks for more prints warnings, and advertises a receive
 * window that its socket cannot hold.
 *
 * @param receiveBytes the value of SO_RCVBUF, which is also the largest receive window of each stream.
 * @param sendBytes the value of SO_SNDBUF.
 */
public record SocketBuffers(int receiveBytes, int sendBytes) {
    /** The size requested for both the send buffer and the receive buffer. */
    public static final int WANTED_BYTES = 2 << 20;

    /** Returns the buffer sizes that this machine grants, up to {@link #WANTED_BYTES}. */
    public static SocketBuffers granted() {
        try (DatagramChannel socket = DatagramChannel.open()) {
            socket.setOption(StandardSocketOptions.SO_RCVBUF, WANTED_BYTES).setOption(StandardSocketOptions.SO_SNDBUF, WANTED_BYTES);
            return new SocketBuffers(
                Math.min(WANTED_BYTES, socket.getOption(StandardSocketOptions.SO_RCVBUF)),
                Math.min(WANTED_BYTES, socket.getOption(StandardSocketOptions.SO_SNDBUF)));
        } catch (final IOException ex) {
            throw new UncheckedIOException("cannot open a UDP socket: " + ex.getMessage(), ex);
        }
    }

    /** Returns true if the operating system granted less than was requested. */
    public boolean isLimited() {
        return receiveBytes < WANTED_BYTES || sendBytes < WANTED_BYTES;
    }

    /** Returns the {@code sysctl} command that raises the limits. */
    public String remedy() {
        return "sysctl -w" + (receiveBytes < WANTED_BYTES ? " net.core.rmem_max=" + WANTED_BYTES : "") +
            (sendBytes < WANTED_BYTES ? " net.core.wmem_max=" + WANTED_BYTES : "");
    }

    @Override
    public String toString() {
        return (receiveBytes >> 10) + " KiB to receive, " + (sendBytes >> 10) + " KiB to send";
    }
}

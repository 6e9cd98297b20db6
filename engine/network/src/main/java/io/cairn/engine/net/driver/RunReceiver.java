package io.cairn.engine.net.driver;

import org.agrona.BufferUtil;
import org.agrona.UnsafeApi;

import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;

/**
 * Receives a run of datagrams with one system call, and splits it at the length that the kernel reports. They have one sender, but may belong to
 * different streams. Owned by the driver's receiver thread.
 */
final class RunReceiver {
    private static final int EINTR = 4;
    private static final int EAGAIN = 11;

    private final DatagramChannel socket;
    private final int fd;
    private final Handler handler;
    private final SocketMessage message = new SocketMessage();

    /** Is given each datagram of a run but the last, at the start of the buffer. */
    @FunctionalInterface
    interface Handler {
        void onDatagram(ByteBuffer buffer, int length, InetSocketAddress source);
    }

    private RunReceiver(final DatagramChannel socket, final int fd, final Handler handler) {
        this.socket = socket;
        this.fd = fd;
        this.handler = handler;
    }

    /** Returns null if the socket cannot receive runs. Otherwise nothing else may read the socket, which must be unconnected and non-blocking. */
    static RunReceiver of(final DatagramChannel socket, final Handler handler) {
        final int fd = UdpOffload.descriptorOf(socket);
        final boolean isOn = fd != UdpOffload.NONE && SocketCalls.option(fd, UdpOffload.SOL_UDP, UdpOffload.UDP_GRO, 1) == 0;
        return isOn ? new RunReceiver(socket, fd, handler) : null;
    }

    /** Leaves the last datagram of a run in the direct buffer, as {@link DatagramChannel#receive} would. Returns null if nothing has arrived. */
    InetSocketAddress receive(final ByteBuffer buffer) {
        final long address = BufferUtil.address(buffer.clear());
        final int runLength = socket.isOpen() ? message.receive(fd, address, buffer.capacity()) : -EAGAIN;
        if (runLength == -EAGAIN || runLength == -EINTR) {
            return null;
        }
        if (runLength < 0) {
            throw new UncheckedIOException(new SocketException("cannot receive a datagram: errno " + -runLength +
                "; if this repeats, set -D" + UdpOffload.PROPERTY + "=false"));
        }
        final InetSocketAddress source = message.source();
        int length = Math.min(runLength, message.datagramLength(runLength));
        for (int offset = length; offset < runLength; offset += length) {
            handler.onDatagram(buffer, length, source);
            length = Math.min(length, runLength - offset);
            UnsafeApi.copyMemory(address + offset, address, length);
        }
        buffer.position(length);
        return source;
    }
}

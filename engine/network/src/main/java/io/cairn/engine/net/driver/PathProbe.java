package io.cairn.engine.net.driver;

import io.aeron.driver.Configuration;
import org.agrona.concurrent.UnsafeBuffer;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/** Measures the network path to one port of a member with {@linkplain ProbeDescriptor probes}. Calls block for a bounded time. Not thread-safe. */
public final class PathProbe implements AutoCloseable {
    private static final int ATTEMPTS = 6;
    private static final int FIRST_TIMEOUT_MS = 300;
    private static final int TIMEOUT_MIN_MS = 50;

    /**
     * A member's reply to a short probe.
     *
     * @param roundTripNs the round-trip time of the probe.
     * @param mtuLength the longest datagram that the member sends to this machine.
     * @param buffers the member's socket buffer sizes.
     */
    public record Reply(long roundTripNs, int mtuLength, SocketBuffers buffers) {
    }

    private final DatagramSocket socket = new DatagramSocket();
    private final UnsafeBuffer sent = new UnsafeBuffer(new byte[Configuration.MAX_UDP_PAYLOAD_LENGTH]);
    private final UnsafeBuffer received = new UnsafeBuffer(new byte[Configuration.MAX_UDP_PAYLOAD_LENGTH]);
    private final InetSocketAddress target;
    private int id = ThreadLocalRandom.current().nextInt();

    /**
     * Opens a socket for probing one of a member's ports.
     *
     * @throws IOException if the socket cannot be opened.
     */
    public PathProbe(final InetSocketAddress target) throws IOException {
        this.target = target;
    }

    /**
     * Sends a short probe and returns the member's reply, or null if it does not answer.
     *
     * @throws IOException if this machine cannot send to the member.
     */
    public Reply ping() throws IOException {
        final long roundTripNs = echo(ProbeDescriptor.LENGTH_MIN, FIRST_TIMEOUT_MS);
        return roundTripNs < 0 ? null : new Reply(roundTripNs, ProbeDescriptor.mtuLength(received), ProbeDescriptor.buffers(received));
    }

    /**
     * Finds, by binary search, the longest datagram that reaches the member and comes back.
     *
     * @param lengthMax the upper bound of the search.
     * @param reply the result of {@link #ping}, whose round-trip time sets the timeout.
     * @return the length in bytes, a multiple of 32.
     * @throws IOException if this machine cannot send to the member.
     */
    public int longestDatagram(final int lengthMax, final Reply reply) throws IOException {
        final int timeoutMs = TIMEOUT_MIN_MS + 2 * (int)TimeUnit.NANOSECONDS.toMillis(reply.roundTripNs());
        int passes = ProbeDescriptor.LENGTH_MIN / Datagrams.LENGTH_UNIT;
        int fails = Math.min(lengthMax, sent.capacity()) / Datagrams.LENGTH_UNIT + 1;
        for (int units = fails - 1; units > passes; units = (passes + fails) / 2) {
            if (echo(units * Datagrams.LENGTH_UNIT, timeoutMs) >= 0) {
                passes = units;
            } else {
                fails = units;
            }
        }
        return passes * Datagrams.LENGTH_UNIT;
    }

    /** Returns the round-trip time of an echo probe, or -1 if no attempt was answered. A late reply to an earlier attempt counts. */
    private long echo(final int length, final int timeoutMs) throws IOException {
        final int firstId = id;
        final long[] sentNs = new long[ATTEMPTS];
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            ProbeDescriptor.encode(sent, ProbeDescriptor.ECHO, id++, length, 0);
            sentNs[attempt] = System.nanoTime();
            socket.send(new DatagramPacket(sent.byteArray(), length, target));
            final long deadlineNs = sentNs[attempt] + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
            while (receiveReply(deadlineNs)) {
                final int answered = ProbeDescriptor.id(received) - firstId;
                if (answered >= 0 && answered <= attempt) {
                    return System.nanoTime() - sentNs[answered];
                }
            }
        }
        return -1;
    }

    private boolean receiveReply(final long deadlineNs) throws IOException {
        for (long leftNs = deadlineNs - System.nanoTime(); leftNs > 0; leftNs = deadlineNs - System.nanoTime()) {
            final DatagramPacket packet = new DatagramPacket(received.byteArray(), received.capacity());
            socket.setSoTimeout((int)TimeUnit.NANOSECONDS.toMillis(leftNs) + 1);
            try {
                socket.receive(packet);
            } catch (final SocketTimeoutException ex) {
                return false;
            }
            if (ProbeDescriptor.kind(received, packet.getLength()) == ProbeDescriptor.REPLY) {
                return true;
            }
        }
        return false;
    }

    @Override
    public void close() {
        socket.close();
    }
}

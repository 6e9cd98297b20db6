package io.cairn.engine.sim;

import io.cairn.engine.net.peer.Hello;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * A message in the simulated network.
 *
 * @param atNs the earliest time of its arrival.
 * @param handshake set instead of {@code bytes} for a handshake message, whose codec is private to the transport's package.
 */
record Packet(long atNs, long sequence, UnsafeBuffer bytes, int length, Hello handshake) implements Comparable<Packet> {
    Packet arrivingAt(final long timeNs) {
        return new Packet(timeNs, sequence, bytes, length, handshake);
    }

    @Override
    public int compareTo(final Packet other) {
        return atNs != other.atNs ? Long.compare(atNs, other.atNs) : Long.compare(sequence, other.sequence);
    }
}

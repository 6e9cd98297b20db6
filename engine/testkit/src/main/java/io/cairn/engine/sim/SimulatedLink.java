package io.cairn.engine.sim;

import java.util.ArrayDeque;
import java.util.Queue;

/**
 * One direction of the path between two members. As with Aeron, its streams take turns datagram by datagram, and each delivers in order. So a long or
 * delayed message holds up its own stream, and only takes bandwidth from the others. Single-threaded.
 */
final class SimulatedLink {
    private static final int DATAGRAM_BYTES = 1_376;
    private static final int HEADER_BYTES = 60;
    private static final long NS_PER_SECOND = 1_000_000_000L;

    final Stream control;
    final Stream log;
    final Stream transfer;

    private final Stream[] streams;
    /** When the last datagram arrived, and the stream whose turn is next. */
    private long freeNs;
    private int turn;

    /** The messages of one stream that have not arrived completely. */
    static final class Stream {
        final Queue<Packet> inFlight = new ArrayDeque<>();
        final Queue<Packet> destination;
        /** How much of the first message has arrived. */
        int partialBytes;

        private Stream(final Queue<Packet> destination) {
            this.destination = destination;
        }
    }

    /** The arguments receive the complete messages of each stream. */
    SimulatedLink(final Queue<Packet> controlInbox, final Queue<Packet> logInbox, final Queue<Packet> transferInbox) {
        control = new Stream(controlInbox);
        log = new Stream(logInbox);
        transfer = new Stream(transferInbox);
        streams = new Stream[] {control, log, transfer};
    }

    /** Delivers what has arrived by now. */
    void carry(final long nowNs, final long bytesPerSecond) {
        for (int next = nextStream(); next >= 0; next = nextStream()) {
            final Stream stream = streams[next];
            final Packet packet = stream.inFlight.element();
            final int length = Math.min(DATAGRAM_BYTES, packet.length() - stream.partialBytes);
            final long arrivalNs = Math.max(freeNs, packet.atNs()) + (HEADER_BYTES + length) * NS_PER_SECOND / bytesPerSecond;
            if (arrivalNs > nowNs) {
                return;
            }
            freeNs = arrivalNs;
            turn = next + 1;
            stream.partialBytes += length;
            if (stream.partialBytes == packet.length()) {
                stream.partialBytes = 0;
                stream.destination.add(stream.inFlight.remove().arrivingAt(arrivalNs));
            }
        }
    }

    /** Returns the stream that can send first, or -1 if all are empty. */
    private int nextStream() {
        int next = -1;
        long startNs = Long.MAX_VALUE;
        for (int i = turn; i < turn + streams.length; i++) {
            final Packet packet = streams[i % streams.length].inFlight.peek();
            if (packet != null && Math.max(freeNs, packet.atNs()) < startNs) {
                startNs = Math.max(freeNs, packet.atNs());
                next = i % streams.length;
            }
        }
        return next;
    }
}

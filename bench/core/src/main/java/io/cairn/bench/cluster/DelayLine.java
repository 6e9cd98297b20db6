package io.cairn.bench.cluster;

import org.agrona.DirectBuffer;
import org.agrona.ExpandableRingBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.util.SplittableRandom;

/** One direction of a {@link NetworkPath}: random loss, then a drop-tail queue, then the delay. It keeps the order. Owned by the relay's thread. */
final class DelayLine {
    static final int DATAGRAM_LENGTH_MAX = 1 << 16;
    private static final int IP_AND_UDP_HEADER_LENGTH = 28;
    private static final int CAPACITY_MAX = 1 << 28;
    /** An entry holds the time at which it is due, its route, and the datagram. */
    private static final int ROUTE_OFFSET = Long.BYTES;
    private static final int DATAGRAM_OFFSET = ROUTE_OFFSET + Integer.BYTES;

    /** What the line did with a datagram. */
    enum Outcome { DELAYED, LOST, OVERFLOWED }

    /** Takes the datagrams that leave the line. */
    interface Exit {
        void onDatagram(int route, DirectBuffer buffer, int offset, int length);
    }

    private final SplittableRandom random;
    private final Exit exit;
    private final ExpandableRingBuffer entries = new ExpandableRingBuffer(1 << 20, CAPACITY_MAX, true);
    private final ExpandableRingBuffer.MessageConsumer onEntry = this::onEntry;
    private final UnsafeBuffer entry = new UnsafeBuffer(new byte[DATAGRAM_OFFSET + DATAGRAM_LENGTH_MAX]);
    /** Any thread may replace it. */
    private volatile NetworkPath currentPath;
    private long queueEmptyNs = Long.MIN_VALUE;
    private long releaseUntilNs;
    private long waitNs;

    DelayLine(final NetworkPath path, final SplittableRandom random, final Exit exit) {
        currentPath = path;
        this.random = random;
        this.exit = exit;
    }

    void changePath(final NetworkPath path) {
        currentPath = path;
    }

    /** Takes the first {@code length} bytes of the buffer. */
    Outcome offer(final int route, final ByteBuffer datagram, final int length, final long nowNs) {
        final NetworkPath path = currentPath;
        final double nsPerByte = path.bitsPerSecond() == 0 ? 0 : Byte.SIZE * 1e9 / path.bitsPerSecond();
        if (random.nextDouble(100) < path.lossPercent()) {
            return Outcome.LOST;
        }
        final long sentNs = Math.max(queueEmptyNs, nowNs) + (long) ((length + IP_AND_UDP_HEADER_LENGTH) * nsPerByte);
        final boolean isQueueFull = queueEmptyNs > nowNs && sentNs - nowNs > path.queueBytes() * nsPerByte;
        entry.putLong(0, sentNs + path.roundTripNs() / 2);
        entry.putInt(ROUTE_OFFSET, route);
        entry.putBytes(DATAGRAM_OFFSET, datagram, 0, length);
        if (isQueueFull || !entries.append(entry, 0, DATAGRAM_OFFSET + length)) {
            return Outcome.OVERFLOWED;
        }
        queueEmptyNs = sentNs;
        return Outcome.DELAYED;
    }

    /** Passes on what is due. Returns the time until the next datagram is, or {@link Long#MAX_VALUE} if there is none. */
    long release(final long nowNs) {
        releaseUntilNs = nowNs;
        waitNs = Long.MAX_VALUE;
        entries.consume(onEntry, Integer.MAX_VALUE);
        return waitNs;
    }

    private boolean onEntry(final MutableDirectBuffer buffer, final int offset, final int length, final int headOffset) {
        final long dueNs = buffer.getLong(offset);
        if (dueNs > releaseUntilNs) {
            waitNs = dueNs - releaseUntilNs;
            return false;
        }
        exit.onDatagram(buffer.getInt(offset + ROUTE_OFFSET), buffer, offset + DATAGRAM_OFFSET, length - DATAGRAM_OFFSET);
        return true;
    }
}

package io.cairn.engine.net.auth;

import io.aeron.logbuffer.LogBufferDescriptor;
import org.agrona.collections.ArrayUtil;

import java.net.InetAddress;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The streams of one port that came without an admission token. At most {@link #PLACES} of them may be unauthenticated, in a quarter of the free
 * memory and at most {@link #BYTES_MAX}; a single one may take nearly all free memory. A host gets a slot only while it holds fewer than remain
 * free, so a few hosts that keep failing to authenticate cannot take them all. When a stream is refused, those that have had their time are
 * dropped, and their slots are free once the driver has released their memory.
 *
 * <p>Owner: the driver's receiver; {@link #prove} by the Sequencer.
 */
final class PendingStreams implements PortGate.Admission {
    static final int PLACES = 32;
    static final long BYTES_MAX = 256L << 20;
    static final long PROOF_NS = TimeUnit.SECONDS.toNanos(5);

    private static final int ROOM_SHARE = 4;
    /** What one that is alone leaves free: more than the gateway needs to let clients in. */
    private static final long LEFT_BYTES = 48L << 20;

    private final int termLengthMax;
    private final LongSupplier roomBytes;
    /** Replaced with every change. */
    private volatile AdmittedStream[] streams = {};

    PendingStreams(final int termLengthMax, final LongSupplier roomBytes) {
        this.termLengthMax = termLengthMax;
        this.roomBytes = roomBytes;
    }

    @Override
    public boolean admits(final AdmittedStream newcomer, final long nowNs) {
        if (newcomer.termLength() > termLengthMax) {
            return false;
        }
        int places = 0;
        int placesOfHost = 0;
        long takenBytes = 0;
        for (final AdmittedStream stream : streams) {
            if (stream.isGone(nowNs)) {
                streams = ArrayUtil.remove(streams, stream);
            } else if (!stream.isProven()) {
                places++;
                placesOfHost += stream.sender().getAddress().equals(newcomer.sender().getAddress()) ? 1 : 0;
                takenBytes += bytes(stream);
            }
        }
        if (placesOfHost < PLACES - places && fits(takenBytes, bytes(newcomer))) {
            streams = ArrayUtil.add(streams, newcomer);
            return true;
        }
        for (final AdmittedStream stream : streams) {
            if (stream.ageNs(nowNs) > PROOF_NS) {
                stream.dismiss();
            }
        }
        return false;
    }

    @Override
    public boolean mayAdmitLater(final AdmittedStream stream) {
        return stream.termLength() <= termLengthMax;
    }

    private static long bytes(final AdmittedStream stream) {
        return (long)LogBufferDescriptor.PARTITION_COUNT * stream.termLength();
    }

    private boolean fits(final long takenBytes, final long moreBytes) {
        final long freeBytes = roomBytes.getAsLong();
        return takenBytes + moreBytes <= Math.min(BYTES_MAX, freeBytes / ROOM_SHARE) || takenBytes == 0 && moreBytes <= freeBytes - LEFT_BYTES;
    }

    /** Whether a stream of that host has proven itself and is still there. */
    boolean hasProven(final InetAddress host, final long nowNs) {
        for (final AdmittedStream stream : streams) {
            if (stream.isProven() && !stream.isGone(nowNs) && stream.sender().getAddress().equals(host)) {
                return true;
            }
        }
        return false;
    }

    /** Any thread. */
    void release(final int sessionId) {
        for (final AdmittedStream stream : streams) {
            if (stream.sessionId() == sessionId && !stream.isProven()) {
                stream.release();
            }
        }
    }

    /** Nothing happens for a session that came with a pass. */
    void prove(final int sessionId) {
        for (final AdmittedStream stream : streams) {
            if (stream.sessionId() == sessionId) {
                stream.prove();
            }
        }
    }
}

package io.cairn.engine.net.auth;

import io.aeron.logbuffer.LogBufferDescriptor;
import org.agrona.collections.ArrayUtil;

import java.net.InetAddress;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits the streams of one port that arrive without an admission token. At most {@link #SLOTS} may be unauthenticated at a time. Together they may
 * use a quarter of the free memory, up to {@link #BYTES_MAX}, but a single stream may use nearly all of it.
 *
 * <p>A host gets a slot only while it holds fewer than remain free, so a few hosts that keep failing to authenticate cannot take them all. When a
 * stream is refused, unauthenticated streams older than {@link #AUTH_TIMEOUT_NS} are dropped. Their slots become free once the driver has released
 * their memory.
 *
 * <p>Owned by the driver's receiver thread; the Sequencer calls {@link #markAuthenticated}.
 */
final class PendingStreams implements PortFilter.Admission {
    static final int SLOTS = 32;
    static final long BYTES_MAX = 256L << 20;
    static final long AUTH_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(5);

    private static final int FREE_SPACE_DIVISOR = 4;
    /** Memory that a single large stream must leave free. It is more than the gateway needs to accept clients. */
    private static final long RESERVE_BYTES = 48L << 20;

    private final int termLengthMax;
    private final LongSupplier freeSpaceBytes;
    /** Copy-on-write, so that other threads can iterate over it. */
    private volatile AdmittedStream[] streams = {};

    PendingStreams(final int termLengthMax, final LongSupplier freeSpaceBytes) {
        this.termLengthMax = termLengthMax;
        this.freeSpaceBytes = freeSpaceBytes;
    }

    @Override
    public boolean admits(final AdmittedStream newcomer, final long nowNs) {
        if (newcomer.termLength() > termLengthMax) {
            return false;
        }
        int slots = 0;
        int slotsOfHost = 0;
        long takenBytes = 0;
        for (final AdmittedStream stream : streams) {
            if (stream.isFreed(nowNs)) {
                streams = ArrayUtil.remove(streams, stream);
            } else if (!stream.isAuthenticated()) {
                slots++;
                slotsOfHost += stream.sender().getAddress().equals(newcomer.sender().getAddress()) ? 1 : 0;
                takenBytes += bytes(stream);
            }
        }
        if (slotsOfHost < SLOTS - slots && fits(takenBytes, bytes(newcomer))) {
            streams = ArrayUtil.add(streams, newcomer);
            return true;
        }
        for (final AdmittedStream stream : streams) {
            if (stream.ageNs(nowNs) > AUTH_TIMEOUT_NS) {
                stream.evict();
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
        final long freeBytes = freeSpaceBytes.getAsLong();
        return takenBytes + moreBytes <= Math.min(
            BYTES_MAX, freeBytes / FREE_SPACE_DIVISOR) || takenBytes == 0 && moreBytes <= freeBytes - RESERVE_BYTES;
    }

    /** Returns true if the host has a live stream that has authenticated. */
    boolean hasAuthenticated(final InetAddress host, final long nowNs) {
        for (final AdmittedStream stream : streams) {
            if (stream.isAuthenticated() && !stream.isFreed(nowNs) && stream.sender().getAddress().equals(host)) {
                return true;
            }
        }
        return false;
    }

    /** Frees the slot of an unauthenticated Aeron session whose memory the driver has released. Any thread may call this. */
    void release(final int sessionId) {
        for (final AdmittedStream stream : streams) {
            if (stream.sessionId() == sessionId && !stream.isAuthenticated()) {
                stream.release();
            }
        }
    }

    /** Marks the connection of an Aeron session as closed. Any thread may call this. */
    void end(final int sessionId) {
        for (final AdmittedStream stream : streams) {
            if (stream.sessionId() == sessionId) {
                stream.end();
            }
        }
    }

    /** Marks an Aeron session as authenticated. Has no effect if the session was admitted with a token. */
    void markAuthenticated(final int sessionId) {
        for (final AdmittedStream stream : streams) {
            if (stream.sessionId() == sessionId) {
                stream.markAuthenticated();
            }
        }
    }
}

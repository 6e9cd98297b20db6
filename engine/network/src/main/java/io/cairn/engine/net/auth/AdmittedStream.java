package io.cairn.engine.net.auth;

import io.aeron.driver.Configuration;
import io.aeron.protocol.DataHeaderFlyweight;
import io.aeron.protocol.SetupFlyweight;

import java.net.InetSocketAddress;

/**
 * An incoming stream for which the driver was allowed to allocate term buffers. Owned by the driver's receiver thread; any thread may call
 * {@link #markAuthenticated}, {@link #end} and {@link #release}.
 */
final class AdmittedStream {
    /**
     * Time from a stream's last datagram until its memory is certainly free: one liveness timeout for the image to become inactive, one for it to
     * linger, and one as a margin for the cleanup.
     */
    static final long EXPIRY_NS = 3 * Configuration.IMAGE_LIVENESS_TIMEOUT_DEFAULT_NS;

    private final int sessionId;
    private final int streamId;
    private final int termLength;
    private final InetSocketAddress sender;
    private final FrameChecker checker;
    private final boolean isAlwaysChecked;
    private final long admittedNs;
    private volatile boolean isEnded;
    private volatile boolean isAuthenticated;
    private volatile boolean isReleased;
    private long lastDatagramNs;
    private boolean isEvicted;
    private boolean isNakSent;

    /** @param isAlwaysChecked true if authentication does not make the sender trusted, as for a client whose role may be limited. */
    AdmittedStream(final SetupFlyweight setup, final InetSocketAddress sender, final boolean isAlwaysChecked, final long nowNs) {
        this.isAlwaysChecked = isAlwaysChecked;
        sessionId = setup.sessionId();
        streamId = setup.streamId();
        termLength = setup.termLength();
        this.sender = sender;
        checker = new FrameChecker(setup);
        admittedNs = nowNs;
        lastDatagramNs = nowNs;
    }

    int sessionId() {
        return sessionId;
    }

    int termLength() {
        return termLength;
    }

    InetSocketAddress sender() {
        return sender;
    }

    long ageNs(final long nowNs) {
        return nowNs - admittedNs;
    }

    boolean isFrom(final InetSocketAddress socket, final int stream) {
        return streamId == stream && sender.equals(socket);
    }

    /** Marks the stream's sender as authenticated. */
    void markAuthenticated() {
        if (!isAuthenticated) {
            isAuthenticated = true;
        }
    }

    boolean isAuthenticated() {
        return isAuthenticated;
    }

    /** Returns true if the stream's frames reach the driver unchecked. */
    boolean isTrusted() {
        return isAuthenticated && !isAlwaysChecked;
    }

    /** Records that the stream's connection is closed. If the stream is not trusted, only its end-of-stream frames still reach the driver. */
    void end() {
        isEnded = true;
    }

    /** Drops all further datagrams of the stream unless it is authenticated, so that the driver times it out. */
    void evict() {
        isEvicted = true;
    }

    /** Records that the driver freed the stream's memory before the timeout, because the sender ended the stream. Any thread may call this. */
    void release() {
        isReleased = true;
    }

    /** Returns true if the stream's memory is free again. The result then stays true, because its datagrams no longer reach the driver. */
    boolean isFreed(final long nowNs) {
        return isReleased || nowNs - lastDatagramNs > EXPIRY_NS;
    }

    /** Returns how many bytes of the datagram the driver may have, or 0 if none. */
    int acceptFrames(final DataHeaderFlyweight frames, final int length) {
        if (isTrusted()) {
            return length;
        }
        final boolean isDropped = isAuthenticated ? isEnded && !DataHeaderFlyweight.isEndOfStream(frames) : isEvicted;
        return isDropped ? 0 : checker.acceptFrames(frames, length, isAuthenticated);
    }

    void undoAccept() {
        checker.undoAccept();
    }

    /** Records that a datagram of this stream was passed to the driver. */
    void onDatagram(final long nowNs) {
        lastDatagramNs = nowNs;
        isNakSent = false;
    }

    /** Returns true if the driver may send a NAK. An unauthenticated peer gets at most one NAK for each datagram that it sends. */
    boolean maySendNak() {
        final boolean may = isAuthenticated || !isNakSent;
        isNakSent = true;
        return may;
    }
}

package io.cairn.engine.net.auth;

import io.aeron.driver.Configuration;
import io.aeron.protocol.DataHeaderFlyweight;
import io.aeron.protocol.SetupFlyweight;

import java.net.InetSocketAddress;

/**
 * An incoming stream for which the driver was allowed to allocate term buffers. Owned by the driver's receiver thread; any thread may call
 * {@link #prove}, {@link #end} and {@link #release}.
 */
final class AdmittedStream {
    /**
     * Time from a stream's last datagram until its memory is certainly free: one liveness timeout for the image to become inactive, one for it to
     * linger, and one as a margin for the cleanup.
     */
    static final long GONE_NS = 3 * Configuration.imageLivenessTimeoutNs();

    private final int sessionId;
    private final int streamId;
    private final int termLength;
    private final InetSocketAddress sender;
    private final FrameChecker checker;
    private final boolean isAlwaysChecked;
    private final long admittedNs;
    private volatile boolean isEnded;
    private volatile boolean isProven;
    private volatile boolean isReleased;
    private long heardNs;
    private boolean isDismissed;
    private boolean isAsked;

    /** @param isAlwaysChecked true if authentication does not make the sender trusted, as for a client whose role may be limited. */
    AdmittedStream(final SetupFlyweight setup, final InetSocketAddress sender, final boolean isAlwaysChecked, final long nowNs) {
        this.isAlwaysChecked = isAlwaysChecked;
        sessionId = setup.sessionId();
        streamId = setup.streamId();
        termLength = setup.termLength();
        this.sender = sender;
        checker = new FrameChecker(setup);
        admittedNs = nowNs;
        heardNs = nowNs;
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

    boolean isOf(final InetSocketAddress socket, final int stream) {
        return streamId == stream && sender.equals(socket);
    }

    /** Marks the stream's sender as authenticated. */
    void prove() {
        if (!isProven) {
            isProven = true;
        }
    }

    boolean isProven() {
        return isProven;
    }

    /** Returns true if the stream's frames reach the driver unchecked. */
    boolean isTrusted() {
        return isProven && !isAlwaysChecked;
    }

    /** Records that the stream's connection is closed. If the stream is not trusted, only its end-of-stream frames still reach the driver. */
    void end() {
        isEnded = true;
    }

    /** Drops all further datagrams of the stream unless it is authenticated, so that the driver times it out. */
    void dismiss() {
        isDismissed = true;
    }

    /** Records that the driver freed the stream's memory before the timeout, because the sender ended the stream. Any thread may call this. */
    void release() {
        isReleased = true;
    }

    /** Returns true if the stream's memory is free again. The result then stays true, because its datagrams no longer reach the driver. */
    boolean isGone(final long nowNs) {
        return isReleased || nowNs - heardNs > GONE_NS;
    }

    /** Returns how many bytes of the datagram the driver may have, or 0 if none. */
    int take(final DataHeaderFlyweight frames, final int length) {
        if (isTrusted()) {
            return length;
        }
        final boolean isDropped = isProven ? isEnded && !DataHeaderFlyweight.isEndOfStream(frames) : isDismissed;
        return isDropped ? 0 : checker.take(frames, length, isProven);
    }

    void takeBack() {
        checker.takeBack();
    }

    /** Records that a datagram of this stream was passed to the driver. */
    void onHeard(final long nowNs) {
        heardNs = nowNs;
        isAsked = false;
    }

    /** Returns true if the driver may send a NAK. An unauthenticated peer gets at most one NAK for each datagram that it sends. */
    boolean mayAskAgain() {
        final boolean may = isProven || !isAsked;
        isAsked = true;
        return may;
    }
}

package io.cairn.engine.net.auth;

import io.aeron.driver.Configuration;
import io.aeron.protocol.DataHeaderFlyweight;
import io.aeron.protocol.SetupFlyweight;

import java.net.InetSocketAddress;

/**
 * A stream that the driver has memory for. Owner: the driver's receiver; {@link #prove} by any thread.
 */
final class AdmittedStream {
    /** After its last datagram the driver waits for a stream, then lets it linger as long; a third time covers what clears it away. */
    static final long GONE_NS = 3 * Configuration.imageLivenessTimeoutNs();

    private final int sessionId;
    private final int streamId;
    private final int termLength;
    private final InetSocketAddress sender;
    private final FrameChecker checker;
    private final long admittedNs;
    private volatile boolean isProven;
    private volatile boolean isReleased;
    private long heardNs;
    private boolean isDismissed;
    private boolean isAsked;

    AdmittedStream(final SetupFlyweight setup, final InetSocketAddress sender, final long nowNs) {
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

    /** Its sender knows the secret. */
    void prove() {
        if (!isProven) {
            isProven = true;
        }
    }

    boolean isProven() {
        return isProven;
    }

    /** The driver hears nothing more of it, and so lets it go. */
    void dismiss() {
        isDismissed = true;
    }

    /** Any thread: the driver has released its memory before the timeout, because the sender ended the stream. */
    void release() {
        isReleased = true;
    }

    /** Its memory is free again. Once true it stays so, since nothing of it is heard any more. */
    boolean isGone(final long nowNs) {
        return isReleased || nowNs - heardNs > GONE_NS;
    }

    boolean takes(final DataHeaderFlyweight frames, final int length) {
        return isProven || !isDismissed && checker.takes(frames, length);
    }

    void takeBack() {
        checker.takeBack();
    }

    /** The driver gets a datagram of it. */
    void onHeard(final long nowNs) {
        heardNs = nowNs;
        isAsked = false;
    }

    /** A stranger is asked once for each datagram of its own. */
    boolean mayAskAgain() {
        final boolean may = isProven || !isAsked;
        isAsked = true;
        return may;
    }
}

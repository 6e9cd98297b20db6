package io.cairn.engine.net.driver;

import io.aeron.Publication;
import io.aeron.logbuffer.LogBufferDescriptor;

import java.util.concurrent.TimeUnit;

/**
 * What a client and its embedded driver tell each other about one publication to a member, so that the client can wait for a slow member and still
 * notice a lost connection. The driver paces the setup frames, and on request probes whether the member reads its socket.
 *
 * <p>The client's network thread calls the public methods, and the driver's sender thread the others.
 */
public final class RequestStream {
    /** The pause between setup frames is this share of the time waited, but at least Aeron's 100 ms. */
    private static final int SETUP_PAUSE_SHARE = 4;
    /** The longest pause between setup frames, and between probes that are not answered. */
    private static final long PAUSE_MAX_NS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long ANSWERED_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(150);
    /** How long a "busy" reply stays valid. It spans several setup frames. */
    private static final long BUSY_NS = TimeUnit.MILLISECONDS.toNanos(1_500);

    private static final long NO_STATUS = -1;

    private volatile boolean isAbandoned;
    private volatile boolean isForgotten;
    private volatile boolean isProbing;
    private volatile int answerCount;
    /** The term id and term offset of the last status message. */
    private volatile long consumed = NO_STATUS;
    private volatile long busyUntilNs = System.nanoTime();
    private boolean hasSentSetup;
    private long firstSetupNs;
    private long nextSetupNs;
    private boolean hasProbed;
    private boolean awaitsAnswer;
    private long probedNs;

    /** Stops the setup frames of a publication that is about to be closed. The driver would otherwise repeat them for several seconds. */
    public void abandon() {
        isAbandoned = true;
        isProbing = false;
    }

    /** Returns true if the member recently replied that it cannot admit a new stream yet. */
    public boolean isMemberBusy() {
        return System.nanoTime() - busyUntilNs < 0;
    }

    /** Returns true if the member has asked for the setup of this stream again, because it has restarted or timed the stream out. */
    public boolean isForgotten() {
        return isForgotten;
    }

    public void probe(final boolean isWanted) {
        if (isProbing != isWanted) {
            isProbing = isWanted;
        }
    }

    /** Returns how many probes the member has answered. The answers to a backlog of probes count as one. */
    public int answerCount() {
        return answerCount;
    }

    /** Returns the position up to which the member has reported that it has taken the publication's messages, or 0. */
    public long consumedPosition(final Publication publication) {
        final long status = consumed;
        return status == NO_STATUS ? 0 : LogBufferDescriptor.computePosition(
            (int)(status >> Integer.SIZE), (int)status, publication.positionBitsToShift(), publication.initialTermId());
    }

    void onStatus(final int termId, final int termOffset) {
        consumed = (long)termId << Integer.SIZE | termOffset;
    }

    /** Returns true if the setup frame that Aeron wants to send is due, and records that it was sent. */
    boolean trySetup(final long nowNs) {
        if (isAbandoned || isForgotten || hasSentSetup && nowNs - nextSetupNs < 0) {
            return false;
        }
        firstSetupNs = hasSentSetup ? firstSetupNs : nowNs;
        hasSentSetup = true;
        nextSetupNs = nowNs + Math.min(PAUSE_MAX_NS, (nowNs - firstSetupNs) / SETUP_PAUSE_SHARE);
        return true;
    }

    /** Lets the next setup frame pass, because the member has just answered with a ticket. */
    void onTicket(final long nowNs) {
        nextSetupNs = nowNs;
    }

    void onBusy() {
        busyUntilNs = System.nanoTime() + BUSY_NS;
    }

    void onForgotten() {
        isForgotten = true;
    }

    /** Returns true if a probe is due, and records that it was sent. */
    boolean tryProbe(final long nowNs) {
        if (!isProbing || hasProbed && nowNs - probedNs < (awaitsAnswer ? PAUSE_MAX_NS : ANSWERED_PAUSE_NS)) {
            return false;
        }
        hasProbed = true;
        awaitsAnswer = true;
        probedNs = nowNs;
        return true;
    }

    void onAnswer() {
        if (awaitsAnswer) {
            awaitsAnswer = false;
            answerCount++;
        }
    }
}

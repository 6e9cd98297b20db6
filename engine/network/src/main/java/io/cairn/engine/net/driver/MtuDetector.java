package io.cairn.engine.net.driver;

import java.util.concurrent.TimeUnit;

/**
 * Distinguishes a path that drops long datagrams from one that loses datagrams of any length. While the receiver asks for retransmissions, the sender
 * sends pairs of probes: one as long as its longest datagram, then a short one. {@link #PAIRS} replies to short probes with no reply to a long one
 * mean that the path MTU is too small. With 10 % random loss, a false alarm occurs once in 10<sup>11</sup> pairs.
 *
 * <p>A full queue also drops long datagrams and admits short ones. Unlike a small MTU, it lets a retransmission through sooner or later. So one
 * reported gap is watched, and the replies are discarded when the receiver gets past it.
 *
 * <p>Owned by the driver's sender thread.
 */
final class MtuDetector {
    static final int PAIRS = 12;
    static final long INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(50);
    /** The interval after a long probe has arrived. The loss is then congestion, which the probes of many senders would keep up. */
    static final long DELIVERED_INTERVAL_NS = TimeUnit.SECONDS.toNanos(2);

    /** After this long without a NAK, earlier probe replies are discarded, because the path may have changed. */
    private static final long STALE_NS = TimeUnit.SECONDS.toNanos(5);

    private int longestLength;
    private int shortReplies;
    /** The length of a long probe that was answered since the last pair was sent, or 0. */
    private int deliveredLength;
    private boolean hasProbed;
    private long probedNs;
    private boolean hasGap;
    private int gapSessionId;
    private int gapStreamId;
    private int gapTermId;
    private int gapTermOffset;

    void onSent(final int length) {
        longestLength = Math.max(longestLength, length);
    }

    /** Returns the length of the long probe if a pair of probes is due, otherwise 0. */
    int onNak(final long nowNs) {
        final long intervalNs = deliveredLength >= longestLength ? DELIVERED_INTERVAL_NS : INTERVAL_NS;
        if (longestLength <= Datagrams.LENGTH_MIN || hasProbed && nowNs - probedNs < intervalNs) {
            return 0;
        }
        if (hasProbed && nowNs - probedNs > STALE_NS) {
            discardEvidence();
        }
        hasProbed = true;
        deliveredLength = 0;
        probedNs = nowNs;
        return longestLength;
    }

    /** Watches the gap that a NAK reports, unless an earlier one is still open. */
    void onGap(final int sessionId, final int streamId, final int termId, final int termOffset) {
        if (!hasGap) {
            hasGap = true;
            gapSessionId = sessionId;
            gapStreamId = streamId;
            gapTermId = termId;
            gapTermOffset = termOffset;
        }
    }

    /** Takes the position up to which the receiver has consumed a stream. */
    void onStatus(final int sessionId, final int streamId, final int termId, final int termOffset) {
        final boolean isWatched = hasGap && sessionId == gapSessionId && streamId == gapStreamId;
        final boolean isPastGap = termId == gapTermId ? termOffset > gapTermOffset : termId - gapTermId > 0;
        if (isWatched && isPastGap) {
            discardEvidence();
        }
    }

    void onReply(final int probeLength) {
        if (probeLength > ProbeDescriptor.LENGTH_MIN) {
            deliveredLength = probeLength;
            discardEvidence();
        } else {
            shortReplies = Math.min(PAIRS, shortReplies + 1);
        }
    }

    private void discardEvidence() {
        shortReplies = 0;
        hasGap = false;
    }

    /** Returns the datagram length that the path drops, or 0 if there is no evidence of that. */
    int droppedLength() {
        return shortReplies == PAIRS ? longestLength : 0;
    }
}

package io.cairn.engine.net.driver;

import java.util.concurrent.TimeUnit;

/**
 * Distinguishes a path that drops long datagrams from one that loses datagrams of any length. While the receiver asks for retransmissions, the sender
 * sends pairs of probes: one as long as its longest datagram, then a short one. {@link #PAIRS} replies to short probes with no reply to a long one
 * mean that the path MTU is too small. With 10 % random loss, a false alarm occurs once in 10<sup>11</sup> pairs.
 *
 * <p>Owned by the driver's sender thread.
 */
final class MtuDetector {
    static final int PAIRS = 12;
    static final long INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(50);

    /** After this long without a NAK, earlier probe replies are discarded, because the path may have changed. */
    private static final long STALE_NS = TimeUnit.SECONDS.toNanos(5);

    private int longestLength;
    private int shortReplies;
    private boolean hasProbed;
    private long probedNs;

    void onSent(final int length) {
        longestLength = Math.max(longestLength, length);
    }

    /** Returns the length of the long probe if a pair of probes is due, otherwise 0. */
    int onNak(final long nowNs) {
        if (longestLength <= Datagrams.LENGTH_MIN || hasProbed && nowNs - probedNs < INTERVAL_NS) {
            return 0;
        }
        if (hasProbed && nowNs - probedNs > STALE_NS) {
            shortReplies = 0;
        }
        hasProbed = true;
        probedNs = nowNs;
        return longestLength;
    }

    void onReply(final int probeLength) {
        shortReplies = probeLength > ProbeDescriptor.LENGTH_MIN ? 0 : Math.min(PAIRS, shortReplies + 1);
    }

    /** Returns the datagram length that the path drops, or 0 if there is no evidence of that. */
    int droppedLength() {
        return shortReplies == PAIRS ? longestLength : 0;
    }
}

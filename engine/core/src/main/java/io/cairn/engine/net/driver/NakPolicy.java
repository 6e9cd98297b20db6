package io.cairn.engine.net.driver;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * Decides which of Aeron's NAKs are sent, and how many bytes they request. Aeron's own policy suits a LAN but fails over a long round trip:
 * <ul>
 * <li>It repeats a NAK every 100 µs, and the sender retransmits the entire gap every 10 ms. After a burst has overflowed a router's queue, the copies
 * keep that queue full. Here, repeats back off exponentially and a NAK requests at most {@link #LENGTH_MAX}.
 * <li>It repairs one gap per round trip, and an overflow leaves hundreds. Here, if the previous gap was nearby and slow to repair, the NAK requests
 * {@link #LENGTH_MAX}, which covers the following gaps too.
 * </ul>
 *
 * <p>Sessions are hashed into a fixed table; a collision only means that fewer NAKs are suppressed. Owned by the driver's receiver thread.
 */
final class NakPolicy {
    static final int LENGTH_MAX = 64 << 10;
    static final long DELAY_MIN_NS = TimeUnit.MICROSECONDS.toNanos(500);
    static final long DELAY_MAX_NS = TimeUnit.MILLISECONDS.toNanos(64);

    /** A gap counts as slow to repair once its NAK backoff has reached this value, which takes about half this time or more. */
    private static final long SLOW_NS = TimeUnit.MILLISECONDS.toNanos(8);
    /** Many more than a member has clients, because two sessions in one slot repeat their NAKs without a pause. */
    private static final int SLOTS = 1_024;

    /** The most recent gap of one Aeron session, and its NAK backoff. */
    private static final class Gap {
        private int sessionId;
        private int termId;
        private int termOffset = -1;
        private boolean isExtended;
        private long delayNs;
        private long sentNs;
    }

    private final Gap[] gaps = new Gap[SLOTS];

    NakPolicy() {
        Arrays.setAll(gaps, slot -> new Gap());
    }

    /** Returns how many bytes the NAK for this gap should request, or 0 to suppress the NAK. */
    int onGap(final int sessionId, final int termId, final int termOffset, final int length, final long nowNs) {
        final Gap gap = gaps[sessionId & SLOTS - 1];
        final boolean isSameTerm = gap.sessionId == sessionId && gap.termId == termId;
        if (isSameTerm && gap.termOffset == termOffset) {
            if (nowNs - gap.sentNs < gap.delayNs) {
                return 0;
            }
            gap.delayNs = Math.min(DELAY_MAX_NS, 2 * gap.delayNs);
        } else {
            gap.isExtended = isSameTerm && gap.delayNs >= SLOW_NS && termOffset - gap.termOffset <= 2 * LENGTH_MAX;
            gap.sessionId = sessionId;
            gap.termId = termId;
            gap.termOffset = termOffset;
            gap.delayNs = DELAY_MIN_NS;
        }
        gap.sentNs = nowNs;
        return gap.isExtended ? LENGTH_MAX : Math.min(length, LENGTH_MAX);
    }
}

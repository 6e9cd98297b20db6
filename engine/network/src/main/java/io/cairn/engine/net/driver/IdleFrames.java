package io.cairn.engine.net.driver;

import java.util.concurrent.TimeUnit;

/**
 * Finds the periodic frames of a client's stream that tell the other end nothing new. Aeron's sender repeats its position ten times a second, to
 * reveal a lost last datagram, and its receiver acknowledges five times a second.
 *
 * <p>No loss is repaired later for it. Heartbeats stop only once their position is acknowledged, and whatever arrives is acknowledged again. So after
 * a lost datagram or a lost acknowledgement, both ends keep Aeron's pace. After {@link #QUIET_NS} without news they send one frame a second, so
 * that neither times the other out. So does a sender that gets no answer, or the socket of a paused member would overflow.
 */
final class IdleFrames {
    /** Longer than the interval between the heartbeats of a connection, which are data to Aeron. */
    static final long QUIET_NS = TimeUnit.MILLISECONDS.toNanos(1_500);

    static final long SLOW_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

    private static final long NO_POSITION = -1;

    private IdleFrames() {
    }

    private static long pack(final int termId, final int termOffset) {
        return (long)termId << Integer.SIZE | termOffset;
    }

    /** The sending end of one stream. Owned by the driver's sender thread. */
    static final class Heartbeats {
        private long acknowledged = NO_POSITION;
        private long acknowledgedNs;
        private long sentNs;
        /** True from a heartbeat, sent at {@link #askedNs}, until the next status message. */
        private boolean awaitsAnswer;
        private long askedNs;

        void onStatus(final int termId, final int termOffset, final long nowNs) {
            awaitsAnswer = false;
            if (acknowledged != pack(termId, termOffset)) {
                acknowledged = pack(termId, termOffset);
                acknowledgedNs = nowNs;
            }
        }

        /** Returns true if this heartbeat must be sent, and records that it was. */
        boolean isNeeded(final int termId, final int termOffset, final long nowNs) {
            final boolean isAcknowledged = acknowledged == pack(termId, termOffset);
            final boolean isSlow = isAcknowledged || awaitsAnswer && nowNs - askedNs > SLOW_INTERVAL_NS;
            if (isAcknowledged && nowNs - acknowledgedNs <= QUIET_NS || isSlow && nowNs - sentNs < SLOW_INTERVAL_NS) {
                return false;
            }
            askedNs = awaitsAnswer ? askedNs : nowNs;
            awaitsAnswer = true;
            sentNs = nowNs;
            return true;
        }
    }

    /** The receiving end of one stream. Owned by the driver's receiver thread. */
    static final class Statuses {
        private long reported = NO_POSITION;
        private int reportedWindow;
        /** False until the first datagram, before which the sender may still be waiting for its first status message. */
        private boolean hasReceived;
        private boolean isAnswerDue;
        private long receivedNs;
        private long sentNs;

        void onDatagram(final long nowNs) {
            hasReceived = true;
            isAnswerDue = true;
            receivedNs = nowNs;
        }

        /** Returns true if this status message must be sent, and records that it was. */
        boolean tryReport(final int termId, final int termOffset, final int window, final long nowNs) {
            final boolean isNews = reported != pack(termId, termOffset) || reportedWindow != window;
            final boolean isQuiet = nowNs - receivedNs > QUIET_NS && nowNs - sentNs >= SLOW_INTERVAL_NS;
            final boolean isNeeded = isNews || isAnswerDue || !hasReceived || isQuiet;
            sentNs = isNeeded ? nowNs : sentNs;
            reported = pack(termId, termOffset);
            reportedWindow = window;
            isAnswerDue = false;
            return isNeeded;
        }
    }
}

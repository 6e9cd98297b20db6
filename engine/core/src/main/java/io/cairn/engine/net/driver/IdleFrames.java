package io.cairn.engine.net.driver;

import java.util.concurrent.TimeUnit;

/**
 * Finds the periodic frames of a client's stream that tell the other end nothing new. Aeron's sender repeats its position ten times a second, to
 * reveal a lost last datagram, and its receiver acknowledges five times a second.
 *
 * <p>No loss is repaired later for it. Heartbeats stop only once their position is acknowledged, and whatever arrives is acknowledged again. So after
 * a lost datagram or a lost acknowledgement, both ends keep Aeron's pace. They also return to it after {@link #QUIET_NS} without news, so that
 * neither times the other out.
 */
final class IdleFrames {
    /** Longer than the interval between the heartbeats of a connection, which are data to Aeron. */
    static final long QUIET_NS = TimeUnit.MILLISECONDS.toNanos(1_500);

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

        void onStatus(final int termId, final int termOffset, final long nowNs) {
            if (acknowledged != pack(termId, termOffset)) {
                acknowledged = pack(termId, termOffset);
                acknowledgedNs = nowNs;
            }
        }

        boolean isNeeded(final int termId, final int termOffset, final long nowNs) {
            return acknowledged != pack(termId, termOffset) || nowNs - acknowledgedNs > QUIET_NS;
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

        void onDatagram(final long nowNs) {
            hasReceived = true;
            isAnswerDue = true;
            receivedNs = nowNs;
        }

        /** Returns true if this status message must be sent, and records that it was. */
        boolean tryReport(final int termId, final int termOffset, final int window, final long nowNs) {
            final boolean isNews = reported != pack(termId, termOffset) || reportedWindow != window;
            final boolean isNeeded = isNews || isAnswerDue || !hasReceived || nowNs - receivedNs > QUIET_NS;
            reported = pack(termId, termOffset);
            reportedWindow = window;
            isAnswerDue = false;
            return isNeeded;
        }
    }
}

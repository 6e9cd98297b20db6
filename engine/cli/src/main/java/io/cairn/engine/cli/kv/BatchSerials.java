package io.cairn.engine.cli.kv;

import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.embedded.SessionIdentity;
import io.cairn.fsm.ApplyStatus;

/**
 * Keeps a wrong {@code --serial} of {@code kv batch} from doing harm. It numbers the writes, and decides whether new ones may be sent and whether the
 * session may be closed. A write is a <i>retry</i> if the session had used its number before this run. It is <i>confirmed</i> once the session has
 * executed it, or has returned its original result. Used only by the thread that runs the batch.
 */
final class BatchSerials {
    private final long first;
    /** The session's next sequence number when this run opened it. */
    private final long firstUnused;
    private final boolean isResumed;
    private long next;
    private long lastConfirmed;
    private long confirmedCount;
    private boolean hasMismatch;

    /**
     * @param session null if the batch has none.
     * @param serial the sequence number of the first write; 0 to continue after the last one that was applied.
     */
    BatchSerials(final SessionIdentity session, final long serial) {
        firstUnused = session == null ? 1 : session.nextSerial();
        isResumed = session != null && session.isResumed();
        first = serial > 0 ? serial : firstUnused;
        next = first;
        lastConfirmed = first - 1;
    }

    long next() {
        return next;
    }

    long take() {
        return next++;
    }

    /** Returns true for the first write that is not a retry. It must wait until all retries are answered. */
    boolean followsRetries(final long serial) {
        return first < firstUnused && serial == firstUnused;
    }

    /** Takes note of the session's final reply to a write. */
    void onReply(final long serial, final int status) {
        hasMismatch |= status == ApplyStatus.SESSION_MISMATCH;
        final boolean isConfirmed = status != ApplyStatus.SESSION_MISMATCH && status != ApplyStatus.SESSION_REPLY_FORGOTTEN &&
            status != ApplyStatus.SESSION_GAP && status != ApplyStatus.SESSION_EXPIRED && status != ApplyStatus.SESSION_WINDOW_EXCEEDED;
        if (isConfirmed) {
            confirmedCount++;
            lastConfirmed = Math.max(lastConfirmed, serial);
        }
    }

    /**
     * Answers a write with an error if the numbers of this run do not continue the session's. A new write needs the last retry confirmed, because the
     * session may have discarded the results of earlier ones.
     *
     * @return false if the write may be sent.
     */
    boolean refuse(final BatchLine line) {
        if (first > firstUnused && !isResumed) {
            line.error(ReplyStatus.name(ApplyStatus.SESSION_EXPIRED), "not executed, because the session's name is new, or was forgotten after " +
                "session.name.retention; check whether the writes took effect earlier before you send them from serial 1");
        } else if (first > firstUnused) {
            line.error(ReplyStatus.name(ApplyStatus.SESSION_GAP), "not executed, because --serial is too high; " + advice());
        } else if (line.sequenceNumber() >= firstUnused && (hasMismatch || lastConfirmed < firstUnused - 1)) {
            line.error(ReplyStatus.name(ApplyStatus.SESSION_MISMATCH),
                "not executed, because the session does not confirm the earlier writes as retries; " + advice());
        } else {
            return false;
        }
        return true;
    }

    private String advice() {
        return "the session's next serial is " + firstUnused;
    }

    /** Returns true if closing the session discards no result that a later run may ask for. */
    boolean mayCloseSession() {
        if (first > firstUnused || next == first) {
            return !isResumed;
        }
        return confirmedCount == next - first && next >= firstUnused;
    }
}

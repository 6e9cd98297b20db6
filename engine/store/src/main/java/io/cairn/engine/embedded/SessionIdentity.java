package io.cairn.engine.embedded;

/**
 * The client's side of a session: the session id, the next sequence number (serial), and the last acknowledged one. Used only by the client's thread.
 *
 * <p>Sequence numbers start at 1 and have no gaps. If a command is rejected without being executed, the next command reuses its number. The server
 * rejects the later commands in flight because of the gap, and the client resumes from the rejected number.
 *
 * <p>Only the first rejection in a window rewinds the sequence. For example, 5 and 6 are sent, 5 is rejected, and two new commands are sent as 5 and
 * 6. Then the gap rejection of the first 6 arrives. Rewinding to 6 would make the next command look like a duplicate of the second 6, so it would be
 * acknowledged without taking effect. On a rewind, the client therefore forgets the sequence numbers of all later commands in flight, which are
 * certain to be rejected.
 */
public final class SessionIdentity {
    private final long sessionId;
    private final boolean isResumed;
    private long nextSerial;
    private long acknowledgedSequenceNumber;

    /**
     * Creates the identity of an open session.
     *
     * @param sessionId the id from the reply that opened the session.
     * @param nextSerial the sequence number of the next command.
     * @param isResumed true if a session with this name already existed.
     */
    public SessionIdentity(final long sessionId, final long nextSerial, final boolean isResumed) {
        this.sessionId = sessionId;
        this.isResumed = isResumed;
        this.nextSerial = nextSerial;
        this.acknowledgedSequenceNumber = nextSerial - 1;
    }

    /** Returns the session id. */
    public long sessionId() {
        return sessionId;
    }

    /** Returns true if a session of this name was open, or has executed commands before it ended. {@link #nextSerial} then follows its last one. */
    public boolean isResumed() {
        return isResumed;
    }

    /** Returns the sequence number that the next command will get. */
    public long nextSerial() {
        return nextSerial;
    }

    long acknowledgedSequenceNumber() {
        return acknowledgedSequenceNumber;
    }

    long takeSequenceNumber() {
        return nextSerial++;
    }

    void onExecuted(final long sequenceNumber) {
        acknowledgedSequenceNumber = Math.max(acknowledgedSequenceNumber, sequenceNumber);
        nextSerial = Math.max(nextSerial, sequenceNumber + 1);
    }

    /**
     * Rewinds so that the next command reuses this sequence number. Returns false, and changes nothing, if the number is already acknowledged or has
     * not been issued.
     */
    boolean rewindTo(final long sequenceNumber) {
        if (sequenceNumber <= acknowledgedSequenceNumber || sequenceNumber >= nextSerial) {
            return false;
        }
        nextSerial = sequenceNumber;
        return true;
    }
}

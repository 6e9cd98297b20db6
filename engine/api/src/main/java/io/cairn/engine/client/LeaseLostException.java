package io.cairn.engine.client;

/** Thrown if an operation needs a lease that has ended, or a lock that is no longer held. The operation had no effect. */
public final class LeaseLostException extends EngineException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception that names the lease. */
    public LeaseLostException(final long leaseId) {
        this("lease " + Long.toHexString(leaseId) + " has expired or was revoked; grant a new one");
    }

    /** Creates an exception whose message says what was lost. */
    public LeaseLostException(final String message) {
        super(message);
    }
}

package io.cairn.engine.client;

import io.cairn.fsm.ApplyStatus;

/** Thrown if a transaction conflicted with other writes. It has ended and changed nothing, so it can be repeated. The status is NOT_MATCHED. */
public final class TransactionConflictException extends KeyValueException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with a message that gives the problem and its remedy. */
    public TransactionConflictException(final String message) {
        super(ApplyStatus.NOT_MATCHED, message);
    }
}

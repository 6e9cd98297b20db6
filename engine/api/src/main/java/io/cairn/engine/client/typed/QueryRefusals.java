package io.cairn.engine.client.typed;

import io.cairn.engine.client.KeyValueException;
import io.cairn.fsm.ApplyStatus;

/** Recognises the failures after which a reader may ask for the same result in another way. */
public final class QueryRefusals {
    private QueryRefusals() {
    }

    /** Returns true if the query could not be decoded, as by a member of an earlier release. */
    public static boolean isUnknown(final Throwable failure) {
        return failure instanceof KeyValueException refusal && refusal.status() == ApplyStatus.MALFORMED;
    }

    /** Also returns true if a custom machine has refused the query with a status of its own. */
    public static boolean isUnsupported(final KeyValueException failure) {
        return isUnknown(failure) || failure.status() <= ApplyStatus.USER_ERROR_FIRST;
    }
}

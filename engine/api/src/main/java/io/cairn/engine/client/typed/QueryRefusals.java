package io.cairn.engine.client.typed;

import io.cairn.engine.client.KeyValueException;
import io.cairn.fsm.ApplyStatus;

/** Recognises the failures after which a reader may ask for the same result in another way. */
public final class QueryRefusals {
    private QueryRefusals() {
    }

    /** Returns true if a custom machine does not serve the query: it could not decode it, or has refused it with a status of its own. */
    public static boolean isUnsupported(final KeyValueException failure) {
        return failure.status() == ApplyStatus.MALFORMED || failure.status() <= ApplyStatus.USER_ERROR_FIRST;
    }
}

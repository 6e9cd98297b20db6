package io.cairn.engine.pipeline.mailbox;

import io.cairn.engine.pipeline.signal.Position;
import io.cairn.engine.pipeline.signal.Wakeup;

/**
 * A mailbox for one request at a time, from one requesting thread to one serving thread. Each side writes its object and then publishes it by
 * advancing its own counter. The requester must wait for {@link #isDone()} before it submits again.
 *
 * @param <R> the result type; {@link Void} if there is no result.
 */
public final class RequestSlot<Q, R> {
    private final Position submitted = new Position(0);
    private final Position completed = new Position(0);
    private final Wakeup serverWakeup;
    /** The last request. Only the requester writes it, while no request is waiting. */
    private Q request;
    /** The last result. Only the serving thread writes it, while a request is waiting. */
    private R result;

    RequestSlot(final Wakeup serverWakeup) {
        this.serverWakeup = serverWakeup;
    }

    /** Submits a request and wakes the serving thread. */
    public void submit(final Q next) {
        request = next;
        submitted.set(submitted.getPlain() + 1);
        serverWakeup.signal();
    }

    /** Returns true if the last request has been served. Called by the requester. */
    public boolean isDone() {
        return completed.get() == submitted.getPlain();
    }

    long completedCount() {
        return completed.get();
    }

    /** Returns the result. The requester may call this once {@link #isDone()} is true. */
    public R result() {
        return result;
    }

    /** Returns true if a request is waiting. Called by the serving thread. */
    public boolean isDue() {
        return submitted.get() != completed.getPlain();
    }

    /** Returns the last request. The serving thread may call this only while {@link #isDue()} is true. */
    public Q request() {
        return request;
    }

    /** Publishes the result to the requester. */
    public void complete(final R outcome) {
        result = outcome;
        completed.set(submitted.get());
    }
}

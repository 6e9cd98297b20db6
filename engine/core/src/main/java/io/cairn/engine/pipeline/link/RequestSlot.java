package io.cairn.engine.pipeline.link;

/**
 * A mailbox for one request at a time, from one requesting thread to one serving thread. Each side writes its object and then releases its own
 * counter, so that nothing queues and nothing is lost. The requester submits again only once {@link #isDone()}.
 *
 * @param <R> the result; {@link Void} if completion is all there is to report.
 */
public final class RequestSlot<Q, R> {
    private final Position submitted = new Position(0);
    private final Position completed = new Position(0);
    private final Wakeup server;
    private Q request;
    private R result;

    RequestSlot(final Wakeup server) {
        this.server = server;
    }

    /** Requester. */
    public void submit(final Q next) {
        request = next;
        submitted.set(submitted.getPlain() + 1);
        server.signal();
    }

    /** Requester: whether the last request has been served. */
    public boolean isDone() {
        return completed.get() == submitted.getPlain();
    }

    long completedCount() {
        return completed.get();
    }

    /** Requester, after {@link #isDone()}. */
    public R result() {
        return result;
    }

    /** Server: whether a request is waiting. */
    public boolean isDue() {
        return submitted.get() != completed.getPlain();
    }

    /** Requester, or the server after {@link #isDue()}. */
    public Q request() {
        return request;
    }

    /** Server. */
    public void complete(final R outcome) {
        result = outcome;
        completed.set(submitted.get());
    }
}

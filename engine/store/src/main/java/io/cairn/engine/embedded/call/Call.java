package io.cairn.engine.embedded.call;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.pipeline.link.RequestDeadlines;
import io.cairn.engine.pipeline.local.CycleArbiter;
import io.cairn.fsm.KeyValueReplies;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * One request of a store, from submission to result. The thread that runs the {@link CallWindow} writes the result, and publishes it to the caller by
 * setting {@link #isDone}.
 *
 * <p>The request reads the caller's arrays, so it must not be encoded after the caller has returned. An asynchronous caller waits for the first
 * encoding, and retries use a copy of those bytes. A blocking caller waits for the result, or calls {@link #abandon}.
 */
public final class Call<T> implements CycleArbiter.Request {
    /** The type of a call, which determines its ordering and whether it needs a session. */
    public enum Kind {
        COMMAND, QUERY, SYNC, OPEN_SESSION, CLOSE_SESSION,
        /** A query that need not see the commands that are in flight. */
        UNORDERED_QUERY;

        boolean isQuery() {
            return this == QUERY || this == UNORDERED_QUERY;
        }
    }

    /** What an asynchronous call does if too many calls are open. On the ring of an embedded engine it always waits. */
    enum AtLimit {
        WAIT, FAIL,
        /** For the few requests of leases, whose threads must not wait. */
        EXCEED
    }

    /** Encodes and sends a request. May run more than once and on any thread, but only while the caller is waiting. */
    @FunctionalInterface
    public interface Request {
        /** Returns the correlation id, or a negative status if nothing was sent. */
        long send(CallWindow to);

        /** Returns what a blocking caller runs before it waits, once later calls follow this one; null for nothing. A refusal may skip it. */
        default Runnable onQueued() {
            return null;
        }
    }

    /** A request that changes the state. It only encodes itself, so that either a connection or {@link LocalCommands} can run it. */
    @FunctionalInterface
    public interface Command extends Request {
        void encode(CommandEncoder to);

        @Override
        default long send(final CallWindow to) {
            encode(to.encoder());
            final long result = to.requests().command(to.encoder().buffer(), 0, to.encoder().length());
            to.encoder().release();
            return result;
        }
    }

    /** A query of a custom state machine, which either a connection or {@link LocalQueries} can run. */
    record MachineQuery(UnsafeBuffer bytes) implements Request {
        @Override
        public long send(final CallWindow to) {
            return to.requests().query(bytes, 0, bytes.capacity());
        }
    }

    /** Turns a reply into a result. */
    @FunctionalInterface
    public interface Decoder<T> {
        T decode(int status, long index, KeyValueReplies replies);

        /** Returns true if a reply with this status is decoded; false if it fails the call. */
        default boolean acceptsStatus(final int status) {
            return status >= 0;
        }
    }

    public final Kind kind;
    /** Null once the call is abandoned, because it holds the caller's arrays and the call may stay queued for long. */
    Request request;
    /** A copy of an asynchronous call's encoded request, used for retries; null until the first encoding. */
    public byte[] encoded;
    /** Null if the call has no timeout of its own. */
    CallDeadline deadline;
    /** When a remote call was made, by the clock of its {@link RequestDeadlines}, and how much of {@link #deadline} was left then. */
    public long startNs;
    public long limitNs = RequestDeadlines.NO_LIMIT;
    AtLimit atLimit = AtLimit.WAIT;
    boolean isFromCallback;
    /** Set by an interrupted caller, so that it is not kept waiting for room. */
    volatile boolean isInterrupted;
    /** The position among the window's calls, which a retry keeps. */
    long order;
    /** The part of the window's count of copied bytes that is this call's. */
    int countedBytes;
    int attempts;
    /** The window's count of unexecuted commands when this call was sent. If the count has grown by the reply, a query may have missed a command. */
    int notExecutedCountAtSend;
    /** The next call in the list of those whose callers must be unparked. */
    Call<?> nextToWake;
    /** The link of a {@link CallQueue}, and whether the call is in one. */
    Call<?> nextQueued;
    volatile boolean isQueued;
    /** Set by the last access of the thread that completes the call and wakes its caller. The caller may have returned by then. */
    volatile boolean isReleased;
    /**
     * The calling thread, set before it parks. The caller sets this field and then checks the flags; the window sets a flag and then checks this
     * field. So no wake-up is lost.
     */
    volatile Thread waiter;
    /** True once the call is sent or, on a remote client, accepted by the {@link CallBacklog}. */
    volatile boolean isSent;
    volatile boolean isDone;

    private final Decoder<T> decoder;
    private final Consumer<Call<T>> onDone;
    private volatile boolean isEncoding;
    private volatile boolean isAbandoned;
    private T result;
    private Throwable failure;

    /** @param onDone runs when an asynchronous call completes, and must neither throw nor run application code; null for a blocking call. */
    Call(final Kind kind, final Request request, final Decoder<T> decoder, final Consumer<Call<T>> onDone) {
        this.kind = kind;
        this.request = request;
        this.decoder = decoder;
        this.onDone = onDone;
    }

    @Override
    public boolean isDone() {
        return isDone;
    }

    @Override
    public void waiter(final Thread thread) {
        waiter = thread;
    }

    @Override
    public boolean hasDeadline() {
        return deadline != null;
    }

    @Override
    public long leftNs() {
        return deadline == null ? Long.MAX_VALUE : deadline.leftNs();
    }

    /** Returns true if a reply has completed the call without a failure. */
    boolean hasSucceeded() {
        return isDone && isSent && failure == null;
    }

    /** Prepares a blocking call for another use. It must have succeeded, and be released and in no queue. */
    void reset() {
        attempts = 0;
        nextToWake = null;
        waiter = null;
        isSent = false;
        isDone = false;
        isReleased = false;
    }

    boolean isOverdue() {
        return leftNs() <= 0;
    }

    /** Returns why the caller stopped waiting before the call was done. */
    KeyValueException unfinishedError() {
        return unknownOutcome(deadline);
    }

    /** Returns the failure of a call whose caller stopped waiting: at its deadline, after an interrupt or because the engine failed. */
    static KeyValueException unknownOutcome(final CallDeadline deadline) {
        if (deadline != null && deadline.leftNs() <= 0) {
            return deadline.failure();
        }
        return Thread.currentThread().isInterrupted() ? interruptedError() : new KeyValueException(ReplyStatus.UNKNOWN);
    }

    static KeyValueException interruptedError() {
        return new KeyValueException(ReplyStatus.UNKNOWN, "the thread was interrupted while it waited; the request may take effect");
    }

    boolean isAbandoned() {
        return isAbandoned;
    }

    public boolean isBlocking() {
        return onDone == null && kind != Kind.OPEN_SESSION;
    }

    /**
     * Sends the request, or its saved copy. Returns the correlation id or a negative status; {@code UNKNOWN}, without sending, if it was abandoned.
     */
    public long encode(final CallWindow window) {
        if (encoded != null) {
            final DirectBuffer copy = window.wrap(0, encoded).buffer();
            return kind.isQuery() ? window.requests().query(copy, 0, encoded.length) : window.requests().command(copy, 0, encoded.length);
        }
        // Set this flag before reading the other, as abandon() does, so that at least one of the two threads sees the other's flag.
        isEncoding = true;
        try {
            return isAbandoned ? ReplyStatus.UNKNOWN : request.send(window);
        } finally {
            isEncoding = false;
        }
    }

    /** Stops the request from being encoded again, and waits for an encoding in progress. A request that was already sent may still take effect. */
    void abandon() {
        isAbandoned = true;
        while (isEncoding) {
            Thread.yield();
        }
        request = null;
    }

    /** Decodes the reply. Catches errors such as {@link OutOfMemoryError}, because this may run on an engine thread, which must survive them. */
    void complete(final int status, final long index, final KeyValueReplies replies) {
        try {
            if (decoder.acceptsStatus(status)) {
                result = decoder.decode(status, index, replies);
            } else {
                failure = new KeyValueException(status);
            }
        } catch (final RuntimeException | VirtualMachineError | LinkageError ex) {
            failure = ex;
        }
        finish();
    }

    /** Returns a blocking call that runs in place of this one, which {@link #completeAs} then ends. */
    Call<T> blockingCopy(final Request copiedRequest) {
        return new Call<>(kind, copiedRequest, decoder, null);
    }

    void completeAs(final Call<T> done) {
        result = done.result;
        failure = done.failure;
        finish();
    }

    void fail(final Throwable cause) {
        failure = cause;
        finish();
    }

    private void finish() {
        if (onDone != null) {
            onDone.accept(this);
        }
        isDone = true;
    }

    CompletableFuture<T> toFuture() {
        return failure == null ? CompletableFuture.completedFuture(result) : CompletableFuture.failedFuture(failure);
    }

    void deliver(final CompletableFuture<T> future) {
        if (failure == null) {
            future.complete(result);
        } else {
            future.completeExceptionally(failure);
        }
    }
}

package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.fsm.KeyValueReplies;
import org.agrona.DirectBuffer;

import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * One request of a store, from its submission to its result. The thread that runs the {@link CallWindow} writes the result, and publishes it to the
 * caller with {@link #isDone}.
 * <p>
 * The request reads the caller's arrays, so it must not run once the caller has returned. An asynchronous caller waits for the first encoding, and
 * resends use a copy of it. A blocking caller waits for the result, or calls {@link #abandon}.
 */
final class Call<T> {
    /** What a call does to the session. */
    enum Kind {
        COMMAND, QUERY, SYNC, OPEN_SESSION, CLOSE_SESSION,
        /** A query that need not see the commands that are in flight. */
        UNORDERED_QUERY;

        boolean isQuery() {
            return this == QUERY || this == UNORDERED_QUERY;
        }
    }

    /** Encodes a request, possibly more than once and on any thread, but only while its caller waits. */
    @FunctionalInterface
    interface Request {
        /** @return the correlation id, or a negative status. */
        long send(CallWindow to);
    }

    /** Turns a reply into a result. */
    @FunctionalInterface
    interface Decoder<T> {
        T decode(int status, long index, KeyValueReplies replies);

        /** @return false for a status that fails the call. */
        default boolean admits(final int status) {
            return status >= 0;
        }

        /** @return this decoder, for a request that members of earlier releases refuse with the given status. */
        default Decoder<T> unsupportedAs(final int oldStatus) {
            return new Decoder<>() {
                @Override
                public T decode(final int status, final long index, final KeyValueReplies replies) {
                    if (status == oldStatus) {
                        throw new KeyValueException(ReplyStatus.UNSUPPORTED);
                    }
                    return Decoder.this.decode(status, index, replies);
                }

                @Override
                public boolean admits(final int status) {
                    return status >= 0 || status == oldStatus;
                }
            };
        }
    }

    final Kind kind;
    final Request request;
    /** Its caller may run the engine for it before the call is queued. */
    boolean isDirect;
    /** The command or query of an asynchronous call, as it was first encoded. */
    byte[] encoded;
    int attempts;
    /** How many commands the window had seen not executed when this call was sent. */
    int notExecutedBefore;
    /** Links the calls whose threads are to be unparked. */
    Call<?> nextToWake;
    /** The caller, once it may be parked. It sets this and then checks the flags; the window sets a flag and then checks this. */
    volatile Thread waiter;
    volatile boolean isSent;
    volatile boolean isDone;

    private final Decoder<T> decoder;
    private final Consumer<Call<T>> onDone;
    private volatile boolean isEncoding;
    private volatile boolean isAbandoned;
    private T result;
    private Throwable failure;

    /** @param onDone null if the caller blocks until the call is done; must neither throw nor run application code. */
    Call(final Kind kind, final Request request, final Decoder<T> decoder, final Consumer<Call<T>> onDone) {
        this.kind = kind;
        this.request = request;
        this.decoder = decoder;
        this.onDone = onDone;
    }

    boolean isBlocking() {
        return onDone == null && kind != Kind.OPEN_SESSION;
    }

    /** @return the result of {@link Request#send}; UNKNOWN, with nothing sent, if the caller has left. */
    long encode(final CallWindow window) {
        if (encoded != null) {
            final DirectBuffer copy = window.wrap(0, encoded).buffer();
            return kind.isQuery() ? window.client().query(copy, 0, encoded.length) : window.client().command(copy, 0, encoded.length);
        }
        // Set before the check, as in abandon(): one of the two threads sees the other's flag.
        isEncoding = true;
        try {
            return isAbandoned ? ReplyStatus.UNKNOWN : request.send(window);
        } finally {
            isEncoding = false;
        }
    }

    /** The caller leaves without a result. What was sent may take effect, but the request is not encoded again. */
    void abandon() {
        isAbandoned = true;
        while (isEncoding) {
            Thread.yield();
        }
    }

    /** This may run on an engine thread, which a result too large for the heap must not stop. */
    void complete(final int status, final long index, final KeyValueReplies replies) {
        try {
            if (decoder.admits(status)) {
                result = decoder.decode(status, index, replies);
            } else {
                failure = new KeyValueException(status);
            }
        } catch (final RuntimeException | VirtualMachineError | LinkageError ex) {
            failure = ex;
        }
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

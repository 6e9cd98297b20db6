package io.cairn.engine.embedded;

import io.cairn.engine.client.ReplyStatus;
import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;

/** A pooled call is reused only when no other thread can reach it. */
final class PutCallsTest {
    private static final byte[] BYTES = {1};

    private final PutCalls pool = new PutCalls();

    private PutCalls.Put take() {
        return pool.take(1, BYTES, BYTES, 0);
    }

    private PutCalls.Put takeAndComplete(final int status, final boolean isReleased) {
        final PutCalls.Put put = take();
        put.call.isSent = true;
        put.call.complete(status, 1, null);
        put.call.isReleased = isReleased;
        return put;
    }

    @Test
    void shouldReuseACallOnlyAfterItsRelease() {
        final PutCalls.Put put = takeAndComplete(ReplyStatus.OK, false);
        put.close();
        assertNotSame(put, take());

        put.call.isReleased = true;
        assertSame(put, take());
        assertFalse(put.call.isSent || put.call.isDone || put.call.isReleased);
    }

    @Test
    void shouldReuseACallOnlyAfterItHasLeftItsQueue() {
        final PutCalls.Put put = takeAndComplete(ReplyStatus.OK, true);
        final CallQueue queue = new CallQueue();
        queue.add(put.call);
        put.close();
        assertNotSame(put, take());

        assertSame(put.call, queue.peek());
        queue.remove();
        assertSame(put, take());
    }

    @Test
    void shouldNotReuseAFailedCall() {
        final PutCalls.Put put = takeAndComplete(ReplyStatus.NO_SPACE, true);
        put.close();

        assertNotSame(put, take());
    }

    @Test
    void shouldNotReuseACallThatSucceededWhileItsCallerGaveUp() {
        final PutCalls.Put put = takeAndComplete(ReplyStatus.OK, true);
        put.call.abandon();
        put.close();

        assertNotSame(put, take());
    }
}

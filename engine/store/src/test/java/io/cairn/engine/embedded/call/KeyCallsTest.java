package io.cairn.engine.embedded.call;

import io.cairn.engine.client.ReplyStatus;
import io.cairn.fsm.KeyValueReplies;
import io.cairn.fsm.command.StoredValue;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A pooled call is reused only when no other thread can reach it. */
final class KeyCallsTest {
    private static final byte[] BYTES = {1};

    private final KeyCalls pool = new KeyCalls();
    /** The call of the last {@link #takeAndComplete}. */
    private Call<Void> call;

    private KeyCall take() {
        return pool.take().put(1, BYTES, BYTES, NO_EXPIRY);
    }

    private KeyCall takeAndComplete(final int status, final boolean isReleased) {
        final KeyCall put = take();
        call = put.beginCommand();
        call.isSent = true;
        call.complete(status, 1, null);
        call.isReleased = isReleased;
        return put;
    }

    @Test
    void shouldKeepALateReplyOutOfTheBufferOfAnAbandonedGet() {
        final KeyValueReplies reply = new KeyValueReplies().wrap(new UnsafeBuffer(new byte[] {StoredValue.PLAIN, 7}), 0, 2);
        for (final boolean isAbandoned : new boolean[] {false, true}) {
            final UnsafeBuffer target = new UnsafeBuffer(new byte[1]);
            final KeyCall get = pool.take().get(1, BYTES, 1).into(target, 0, 1);
            call = get.beginGet(false);
            call.isSent = true;
            if (isAbandoned) {
                call.abandon();
                get.close();
            }
            call.complete(ReplyStatus.OK, 1, reply);
            assertEquals(isAbandoned ? 0 : 7, target.getByte(0));
        }
    }

    @Test
    void shouldHoldUpTheCloseOfAnAbandonedGetWhileItsReplyIsCopied() throws InterruptedException {
        final KeyCall get = pool.take().get(1, BYTES, 1);
        final Thread caller = new Thread(get::close);
        final AtomicBoolean isCallerHeld = new AtomicBoolean();
        final UnsafeBuffer target = new UnsafeBuffer(new byte[1]) {
            @Override
            public void putBytes(final int index, final DirectBuffer source, final int offset, final int length) {
                call.abandon();
                caller.start();
                while (caller.isAlive() && !isCallerHeld.get()) {
                    isCallerHeld.set(caller.getState() == Thread.State.BLOCKED);
                    Thread.yield();
                }
                super.putBytes(index, source, offset, length);
            }
        };
        call = get.into(target, 0, 1).beginGet(false);
        call.isSent = true;

        call.complete(ReplyStatus.OK, 1, new KeyValueReplies().wrap(new UnsafeBuffer(new byte[] {StoredValue.PLAIN, 7}), 0, 2));
        caller.join();

        assertTrue(isCallerHeld.get(), "the buffer was written after its caller had returned");
    }

    @Test
    void shouldReuseACallOnlyAfterItsRelease() {
        final KeyCall put = takeAndComplete(ReplyStatus.OK, false);
        put.close();
        assertNotSame(put, take());

        call.isReleased = true;
        assertSame(put, take());
        assertFalse(call.isSent || call.isDone || call.isReleased);
    }

    @Test
    void shouldReuseACallOnlyAfterItHasLeftItsQueue() {
        final KeyCall put = takeAndComplete(ReplyStatus.OK, true);
        final CallQueue queue = new CallQueue();
        queue.add(call);
        put.close();
        assertNotSame(put, take());

        assertSame(call, queue.peek());
        queue.remove();
        assertSame(put, take());
    }

    @Test
    void shouldReuseACallWhenAllOthersAreHeld() {
        assertEquals(2_000, Stream.generate(pool::take).limit(2_000).distinct().count());
        final KeyCall own = pool.take();
        own.close();
        assertSame(own, pool.take());
    }

    @Test
    void shouldNotReuseAFailedCall() {
        final KeyCall put = takeAndComplete(ReplyStatus.NO_SPACE, true);
        put.close();

        assertNotSame(put, take());
    }

    @Test
    void shouldNotReuseACallThatSucceededWhileItsCallerGaveUp() {
        final KeyCall put = takeAndComplete(ReplyStatus.OK, true);
        call.abandon();
        put.close();

        assertNotSame(put, take());
    }
}

package io.cairn.engine.embedded.call;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.pipeline.link.RequestDeadlines;

import java.util.Iterator;
import java.util.LinkedList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Holds the calls of a remote client that its {@link CallWindow} cannot send yet, in order, until they are sent or time out. An asynchronous call is
 * copied, so its caller waits only while too many calls are open. Used by the thread that runs the connection's round.
 */
final class CallBacklog {
    /** Callbacks may exceed the limit by this many calls, because each one that waits needs a thread. */
    private static final int CALLBACK_CALLS_MAX = 1 << 16;
    private static final long EXPIRY_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(10);

    private final CallWindow window;
    private final RingClient client;
    private final RequestDeadlines deadlines;
    /** Linked, because an {@code ArrayDeque} loses its elements if the heap is too full for it to grow. */
    private final LinkedList<Call<?>> unsent = new LinkedList<>();
    /** The asynchronous calls in {@link #unsent} whose callers wait for room. */
    private final LinkedList<Call<?>> unaccepted = new LinkedList<>();
    private long expiredNs;

    CallBacklog(final CallWindow window) {
        this.window = window;
        client = window.client();
        deadlines = client.channel().deadlines();
        expiredNs = deadlines.nanoTime();
    }

    boolean isEmpty() {
        return unsent.isEmpty();
    }

    /** Sends, queues or fails a new call. */
    void add(final Call<?> call) {
        if (unsent.isEmpty() && trySend(call)) {
            return;
        }
        try {
            if (call.isBlocking() || hasRoomFor(call)) {
                unsent.add(call);
                accept(call);
            } else if (call.atLimit == Call.AtLimit.FAIL) {
                window.fail(call, new KeyValueException(ReplyStatus.BACK_PRESSURED,
                    "too many calls of this client are open, nothing was done; try again later, or raise inFlightMax and bufferLength"));
            } else {
                unsent.add(call);
                unaccepted.add(call);
            }
        } catch (final OutOfMemoryError ex) {
            window.fail(call, ex);
        }
    }

    /** Ends the calls that have timed out, sends those that the window takes, and lets callers return for whose calls there is room. */
    void advance() {
        if (unsent.isEmpty() && unaccepted.isEmpty() && !window.hasRetries()) {
            return;
        }
        final long nowNs = deadlines.nanoTime();
        if (nowNs - expiredNs >= EXPIRY_INTERVAL_NS) {
            expiredNs = nowNs;
            window.expireRetries(nowNs);
            window.expire(unsent, nowNs);
        }
        while (!unsent.isEmpty() && (window.expire(unsent.peek(), nowNs) || trySend(unsent.peek()))) {
            unsent.remove();
        }
        if (!unaccepted.isEmpty()) {
            releaseCallers(nowNs);
        }
    }

    private boolean trySend(final Call<?> call) {
        final boolean isTaken = window.offer(call);
        if (isTaken) {
            window.countBytes(call);
        }
        return isTaken;
    }

    private void releaseCallers(final long nowNs) {
        unaccepted.removeIf(call -> call.isSent || window.expire(call, nowNs));
        for (final Iterator<Call<?>> each = unaccepted.iterator(); each.hasNext();) {
            final Call<?> call = each.next();
            if (hasRoomFor(call)) {
                accept(call);
                each.remove();
            } else if (call.isInterrupted) {
                window.fail(call, new KeyValueException(ReplyStatus.UNKNOWN, "the thread was interrupted while too many calls were open"));
                each.remove();
            }
        }
    }

    private boolean hasRoomFor(final Call<?> call) {
        if (call.atLimit == Call.AtLimit.EXCEED) {
            return true;
        }
        final int openCount = window.callCount() + unsent.size() - unaccepted.size();
        return openCount < client.inFlightMax() + (call.isFromCallback ? CALLBACK_CALLS_MAX : 0) && window.copiedBytes() < client.ringBytes();
    }

    private void accept(final Call<?> call) {
        if (call.isBlocking()) {
            call.isSent = true;
            return;
        }
        try {
            client.copy(call, window);
        } catch (final RuntimeException | VirtualMachineError | LinkageError ex) {
            window.fail(call, ex);
            return;
        }
        if (call.encoded == null) {
            window.complete(call, ReplyStatus.TOO_LARGE, -1);
            return;
        }
        window.countBytes(call);
        call.isSent = true;
        LockSupport.unpark(call.waiter);
    }
}

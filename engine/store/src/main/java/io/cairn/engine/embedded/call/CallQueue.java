package io.cairn.engine.embedded.call;

import java.util.concurrent.atomic.AtomicReference;

/**
 * A FIFO queue of calls that allocates nothing. Any thread may add. Only the thread that runs a connection's round may use the other methods.
 *
 * <p>Calls are pushed onto a stack by compare-and-set. Once the consumer has used up its own list, it takes the whole stack and reverses it. Nothing
 * is popped singly, so it does no harm if a call is removed and added again between a producer's read and its compare-and-set.
 */
final class CallQueue {
    private final AtomicReference<Call<?>> newest = new AtomicReference<>();
    private Call<?> first;

    void add(final Call<?> call) {
        call.isQueued = true;
        do {
            call.nextQueued = newest.get();
        } while (!newest.compareAndSet(call.nextQueued, call));
    }

    /** Returns the oldest call, or null. */
    Call<?> peek() {
        if (first == null && newest.get() != null) {
            Call<?> call = newest.get();
            // Not getAndSet, whose first use links a method handle and so needs the heap.
            while (!newest.compareAndSet(call, null)) {
                call = newest.get();
            }
            while (call != null) {
                final Call<?> older = call.nextQueued;
                call.nextQueued = first;
                first = call;
                call = older;
            }
        }
        return first;
    }

    /** Removes the call that {@link #peek} has returned. */
    void remove() {
        final Call<?> call = first;
        first = call.nextQueued;
        call.nextQueued = null;
        call.isQueued = false;
    }
}

package io.cairn.engine.embedded.call;

/**
 * A task that may run application code. It is an intrusive queue node, allocated before its request is sent, so it can be queued even if the heap is
 * full.
 */
abstract class Callback {
    /** True if the request that this task completes was made from inside another callback. */
    final boolean isNested;
    private Callback next;
    private boolean isQueued;

    Callback(final boolean isNested) {
        this.isNested = isNested;
    }

    /** Runs the task. It is retried if it throws {@link OutOfMemoryError}. */
    abstract void run();

    /** An allocation-free FIFO queue of callbacks. The caller provides the locking. */
    static final class Queue {
        private Callback first;
        private Callback last;

        /** Appends a callback. Returns false if it is already queued. */
        boolean add(final Callback callback) {
            if (callback.isQueued) {
                return false;
            }
            callback.isQueued = true;
            if (last == null) {
                first = callback;
            } else {
                last.next = callback;
            }
            last = callback;
            return true;
        }

        /** Removes and returns the first callback, or null if the queue is empty. */
        Callback poll() {
            final Callback callback = first;
            if (callback != null) {
                first = callback.next;
                last = first == null ? null : last;
                callback.next = null;
                callback.isQueued = false;
            }
            return callback;
        }

        boolean isEmpty() {
            return first == null;
        }
    }
}

package io.cairn.engine.embedded;

/**
 * A task that may run application code. It is its own queue node and is allocated before its request is sent, so a full heap cannot keep it from
 * being queued.
 */
abstract class Callback {
    /** True if another callback made the request that this one completes. */
    final boolean isNested;
    private Callback next;
    private boolean isQueued;

    Callback(final boolean isNested) {
        this.isNested = isNested;
    }

    /** Is called again if it throws {@link OutOfMemoryError}. */
    abstract void run();

    /** First in, first out, without allocation. Its user provides the locking. */
    static final class Queue {
        private Callback first;
        private Callback last;

        /** @return false if the callback is in the queue already. */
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

        /** @return null if the queue is empty. */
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

package io.cairn.engine.embedded.call;

import java.util.concurrent.atomic.AtomicReferenceArray;

/** A pool of {@link KeyCall}s, which is searched like {@link WriteSlots}. Thread-safe. */
final class KeyCalls {
    private static final int CAPACITY = 256;
    private static final int NOT_POOLED = -1;

    private final AtomicReferenceArray<KeyCall> calls = new AtomicReferenceArray<>(CAPACITY);

    /** Takes a free call, or creates one. */
    @SuppressWarnings("deprecation") // Thread.threadId() requires JDK 19.
    KeyCall take() {
        // Leave a second position for each thread, for when its last call is not released yet.
        final int start = 2 * (int)Thread.currentThread().getId();
        for (int i = 0; i < CAPACITY; i++) {
            final int position = start + i & CAPACITY - 1;
            final KeyCall call = calls.get(position);
            if (call == null) {
                final KeyCall created = new KeyCall(this, position);
                calls.compareAndSet(position, null, created);
                return created;
            }
            if (call.tryReuse()) {
                return call;
            }
        }
        return new KeyCall(this, NOT_POOLED);
    }

    void remove(final KeyCall call) {
        if (call.position != NOT_POOLED) {
            calls.compareAndSet(call.position, call, null);
        }
    }

    /** Empties the pool. Calls that are in use stay valid. */
    void clear() {
        for (int i = 0; i < CAPACITY; i++) {
            calls.set(i, null);
        }
    }
}

package io.cairn.engine.embedded.call;

import java.util.concurrent.atomic.AtomicReferenceArray;

/** A pool of {@link KeyCall}s, which is searched like {@link WriteSlots}. Thread-safe. */
final class KeyCalls {
    private static final int CAPACITY = 512;
    private static final int PROBES_MAX = 32;

    private final AtomicReferenceArray<KeyCall> calls = new AtomicReferenceArray<>(CAPACITY);

    /** Takes a free call, or creates one. */
    @SuppressWarnings("deprecation") // Thread.threadId() requires JDK 19.
    KeyCall take() {
        // Leave a second position for each thread, for when its last call is not released yet.
        final int start = 2 * (int)Thread.currentThread().getId();
        for (int i = 0; i < PROBES_MAX; i++) {
            final int position = start + i & CAPACITY - 1;
            final KeyCall call = calls.get(position);
            if (call == null) {
                return create(position);
            }
            if (call.tryReuse()) {
                return call;
            }
        }
        return create(start & CAPACITY - 1);
    }

    private KeyCall create(final int position) {
        final KeyCall created = new KeyCall(this, position);
        calls.set(position, created);
        return created;
    }

    void remove(final KeyCall call) {
        calls.compareAndSet(call.position, call, null);
    }

    /** Empties the pool. Calls that are in use stay valid. */
    void clear() {
        for (int i = 0; i < CAPACITY; i++) {
            calls.set(i, null);
        }
    }
}

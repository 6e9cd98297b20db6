package io.cairn.engine.embedded.pinned;

import java.lang.ref.Cleaner;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * Releases the iterators and pins that an application abandons. Its thread starts with the first of them. If it cannot, that one works without this
 * safeguard, and the next tries again. Thread-safe.
 */
final class LeakCleaner {
    static final LeakCleaner SHARED = new LeakCleaner(Cleaner::create);

    private final Supplier<Cleaner> factory;
    private volatile Cleaner cleaner;

    LeakCleaner(final Supplier<Cleaner> factory) {
        this.factory = factory;
    }

    /** Has the contract of {@link Cleaner#register}. */
    Cleaner.Cleanable register(final Object owner, final Runnable action) {
        if (cleaner != null || tryStart()) {
            return cleaner.register(owner, action);
        }
        final AtomicBoolean hasRun = new AtomicBoolean();
        return () -> {
            if (!hasRun.getAndSet(true)) {
                action.run();
            }
        };
    }

    private synchronized boolean tryStart() {
        try {
            cleaner = cleaner == null ? factory.get() : cleaner;
            return true;
        } catch (final OutOfMemoryError noThread) {
            return false;
        }
    }
}

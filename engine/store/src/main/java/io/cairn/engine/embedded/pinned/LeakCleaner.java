package io.cairn.engine.embedded.pinned;

import io.cairn.threads.TransientCleaner;

import java.lang.ref.Cleaner;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * Releases the iterators and pins that an application abandons. Its thread starts with the first of them. If it cannot, that one works without this
 * safeguard, and the next tries again. Thread-safe.
 */
final class LeakCleaner {
    static final LeakCleaner SHARED = new LeakCleaner(Cleaner::create);

    private final TransientCleaner cleaner;

    LeakCleaner(final Supplier<Cleaner> factory) {
        cleaner = new TransientCleaner(factory);
    }

    /** Has the contract of {@link Cleaner#register}. */
    Cleaner.Cleanable register(final Object owner, final Runnable action) {
        try {
            return cleaner.register(owner, action);
        } catch (final OutOfMemoryError noThread) {
            final AtomicBoolean hasRun = new AtomicBoolean();
            return () -> {
                if (!hasRun.getAndSet(true)) {
                    action.run();
                }
            };
        }
    }
}

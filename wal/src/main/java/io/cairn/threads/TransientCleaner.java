package io.cairn.threads;

import java.lang.ref.Cleaner;
import java.lang.ref.Reference;
import java.lang.ref.WeakReference;
import java.util.function.Supplier;

/**
 * A {@link Cleaner} that has a thread only while something is registered. The JDK ends that thread once its cleaner is collected, and only the
 * pending actions refer to the cleaner strongly. Thread-safe.
 */
public final class TransientCleaner {
    private final Supplier<Cleaner> factory;
    private volatile Reference<Cleaner> current = new WeakReference<>(null);

    public TransientCleaner(final Supplier<Cleaner> factory) {
        this.factory = factory;
    }

    private record Pending(Cleaner cleaner, Runnable action) implements Runnable {
        @Override
        public void run() {
            action.run();
        }
    }

    /**
     * Has the contract of {@link Cleaner#register}.
     *
     * @throws OutOfMemoryError if the thread cannot start. The next call tries again.
     */
    public Cleaner.Cleanable register(final Object owner, final Runnable action) {
        final Cleaner running = current.get();
        final Cleaner cleaner = running == null ? start() : running;
        return cleaner.register(owner, new Pending(cleaner, action));
    }

    private synchronized Cleaner start() {
        Cleaner cleaner = current.get();
        if (cleaner == null) {
            cleaner = factory.get();
            current = new WeakReference<>(cleaner);
        }
        return cleaner;
    }
}

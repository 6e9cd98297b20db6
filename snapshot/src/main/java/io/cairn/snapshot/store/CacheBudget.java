package io.cairn.snapshot.store;

import io.cairn.snapshot.cache.FrameBudget;

/**
 * The memory that several {@link PageCache}s may take together, and that follows their use. A cache counts while it has an open arena. Thread-safe.
 *
 * @hidden
 */
public final class CacheBudget {
    private static final CacheBudget PROCESS = new CacheBudget(0);

    final FrameBudget frames;

    /** Creates a budget that is independent of the process's. */
    public CacheBudget(final long bytes) {
        frames = new FrameBudget(bytes);
    }

    /** Returns the budget of this process, which has the given size from now on. */
    public static CacheBudget ofProcess(final long bytes) {
        PROCESS.frames.resize(bytes);
        return PROCESS;
    }

    public long totalBytes() {
        return frames.totalBytes();
    }

    public int cacheCount() {
        return frames.cacheCount();
    }

    /** Returns the memory that all caches have taken from the operating system. */
    public long usedBytes() {
        return frames.usedBytes();
    }

    /** Returns at least how large the states in the caches are together, or 0 if there is only one cache. */
    public long severalStatesBytes() {
        return frames.severalStatesBytes();
    }
}

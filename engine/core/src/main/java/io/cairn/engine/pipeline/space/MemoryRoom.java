package io.cairn.engine.pipeline.space;

import io.cairn.engine.config.ProcessLimits;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.snapshot.PageCache;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Says whether the pages that an entry changes fit into the process's memory. They cannot be evicted until a snapshot holds them, so the cache grows
 * beyond its size for them. That size itself is taken to be available. Each agent has its own instance.
 */
public final class MemoryRoom {
    /** An entry of up to this size always fits. The manual's allowance covers it, and the Applier is paced between entries. */
    public static final long SMALL_BYTES = 16L << 20;

    /** For the files being read and the clean pages in use. A generous margin would refuse commits that fit. */
    private static final long MARGIN_BYTES = 4L << 20;
    /** The page tables, on the heap and in the kernel, take this share of the pages. */
    private static final int TABLES_DIVISOR = 64;
    private static final long SAMPLE_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private final NodeSettings settings;
    private final NodeStorage storage;

    /** Null until the first sample, which most nodes never need. */
    private LongSupplier free;
    /** The size to which the cache could grow at {@link #sampledNs}. The cache's own growth does not change it. */
    private long sampledBytes;
    private long sampledNs;

    public MemoryRoom(final NodeSettings settings, final NodeStorage storage) {
        this.settings = settings;
        this.storage = storage;
    }

    /** Returns true if this many bytes of changed pages fit beside those that cannot be evicted now. */
    public boolean fits(final long bytes) {
        if (bytes <= SMALL_BYTES) {
            return true;
        }
        final long totalBytes = bytes + storage.cache().unevictableBytes();
        return totalBytes <= storage.cache().capacityBytes() || totalBytes <= limitBytes();
    }

    /** Returns the most memory that changed pages may take together. */
    public long limitBytes() {
        final PageCache cache = storage.cache();
        final long nowNs = settings.nanoClock().nanoTime();
        if (free == null || nowNs - sampledNs >= SAMPLE_NS) {
            sample(cache);
            sampledNs = nowNs;
        }
        return Math.max(cache.capacityBytes(), sampledBytes - cache.cleanBytesMin());
    }

    private void sample(final PageCache cache) {
        try {
            free = free == null ? ProcessLimits.freeMemory() : free;
            final long bytes = cache.usedBytes() + Math.min(free.getAsLong(), Long.MAX_VALUE / 2);
            sampledBytes = settings.hooks().pageMemoryBytes(bytes - bytes / TABLES_DIVISOR - MARGIN_BYTES);
        } catch (final OutOfMemoryError ex) {
            // A full heap must not stop an engine's thread. The last sample stays in use.
        }
    }
}

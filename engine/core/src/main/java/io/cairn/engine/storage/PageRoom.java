package io.cairn.engine.storage;

import io.cairn.engine.config.ProcessLimits;
import io.cairn.memory.SpillSpace;
import io.cairn.snapshot.PageCache;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Measures the memory and the disk space that changed pages can take. They cannot be evicted until a snapshot holds them, so the cache grows beyond
 * its size for them. That size itself is taken to be available. Each agent has its own instance.
 */
public final class PageRoom implements SpillSpace {
    /** An entry of up to this size always fits. The manual's allowance covers it, and the Applier is paced between entries. */
    public static final long SMALL_BYTES = 16L << 20;

    /** Spilling keeps this much free: for the longest value, the pages that readers bring back, and the files being read and written. */
    private static final long MARGIN_BYTES = 32L << 20;
    /** The share of the memory by which an admitted batch's estimate may exceed it. */
    private static final int TOLERANCE_DIVISOR = 4;
    /** The share of the cache that clean pages keep. */
    private static final int CLEAN_DIVISOR = 8;
    private static final long SAMPLE_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final String FILE_NAME = ".spill";

    private final NodeSettings settings;
    private final Supplier<PageCache> caches;

    /** Null until the first sample, which most nodes never need. */
    private LongSupplier free;
    /** The size to which the cache could grow at {@link #sampledNs}. The cache's own growth does not change it. */
    private long sampledBytes;
    private long sampledNs;

    /** @param caches returns the cache in use. */
    public PageRoom(final NodeSettings settings, final Supplier<PageCache> caches) {
        this.settings = settings;
        this.caches = caches;
    }

    /** Returns true if this many bytes of changed pages fit the memory, beside those that cannot be evicted now. */
    public boolean fits(final long bytes) {
        if (bytes <= SMALL_BYTES) {
            return true;
        }
        final long totalBytes = bytes + caches.get().unevictableBytes();
        return totalBytes <= caches.get().capacityBytes() || totalBytes <= limitBytes();
    }

    /**
     * Returns by how much a batch's estimate may exceed {@link #limitBytes}. It may be too high, by the command's length if rows are written twice.
     * If it is right, the excess is spilled.
     */
    public long toleranceBytes(final long estimateBytes, final int commandLength) {
        return Math.max(0, Math.min(limitBytes() / TOLERANCE_DIVISOR + commandLength, diskBytes() - estimateBytes - commandLength - MARGIN_BYTES));
    }

    /** Returns the memory that changed pages can take together before the process is killed. */
    public long limitBytes() {
        final PageCache cache = caches.get();
        final long nowNs = settings.nanoClock().nanoTime();
        if (free == null || nowNs - sampledNs >= SAMPLE_NS) {
            sample(cache);
            sampledNs = nowNs;
        }
        return Math.max(cache.capacityBytes(), sampledBytes - cache.capacityBytes() / CLEAN_DIVISOR);
    }

    private void sample(final PageCache cache) {
        try {
            free = free == null ? ProcessLimits.freeMemory() : free;
            sampledBytes = settings.hooks().pageMemoryBytes(cache.usedBytes() + Math.min(free.getAsLong(), Long.MAX_VALUE / 2));
        } catch (final OutOfMemoryError ex) {
            // A full heap must not stop an engine's thread. The last sample stays in use.
        }
    }

    @Override
    public long memoryBytes() {
        return limitBytes() - MARGIN_BYTES;
    }

    @Override
    public long diskBytes() {
        try {
            return settings.storageIo().usableSpaceBytes(NodeStorage.snapshotDirectory(settings)) - caches.get().unevictableBytes();
        } catch (final StorageException | OutOfMemoryError ex) {
            return 0;
        }
    }

    @Override
    public StorageFile createFile() {
        final StorageIo io = settings.storageIo();
        deleteLeftover(settings);
        final Path path = NodeStorage.snapshotDirectory(settings).resolve(FILE_NAME);
        final StorageFile file = io.open(path, OpenMode.CREATE_NEW);
        try {
            io.delete(path);
        } catch (final StorageException ex) {
            file.close();
            throw ex;
        }
        settings.hooks().onSpillBegun();
        return file;
    }

    /** Deletes the spill file, if a crash has left its name. */
    static void deleteLeftover(final NodeSettings settings) {
        final Path path = NodeStorage.snapshotDirectory(settings).resolve(FILE_NAME);
        if (settings.storageIo().exists(path)) {
            settings.storageIo().delete(path);
        }
    }
}

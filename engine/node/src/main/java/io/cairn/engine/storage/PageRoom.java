package io.cairn.engine.storage;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.config.ProcessLimits;
import io.cairn.memory.SpillSpace;
import io.cairn.snapshot.store.PageCache;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.agrona.concurrent.NanoClock;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Measures the memory and the disk space that changed pages can take. They cannot be evicted until a snapshot holds them, so the cache grows beyond
 * its size for them. That size itself is taken to be available. Each agent has its own instance.
 *
 * <p>Pages are spilled early, so that the heap can still grow to its maximum. Only when the memory is about to run out does the file take the space
 * that their snapshot needs, which then has the slower work of taking it back.
 */
public final class PageRoom implements SpillSpace {
    /** An entry of up to this size always fits. The manual's allowance covers it, and the Applier is paced between entries. */
    public static final long SMALL_BYTES = 16L << 20;

    /** Spilling keeps this much free: for one operation, the pages that readers bring back, and the files being read and written. */
    private static final long MARGIN_BYTES = 32L << 20;
    /** The share of the cache that clean pages keep. */
    private static final int CLEAN_DIVISOR = 8;
    private static final long SAMPLE_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final String FILE_NAME = ".spill";

    private final StorageIo io;
    private final Supplier<Path> file;
    private final NanoClock clock;
    private final SimulationHooks hooks;
    private final Supplier<PageCache> caches;
    private Consumer<Boolean> onSpilling = isSpilling -> { };
    private boolean mayThrow;

    /** Null until the first sample, which most nodes never need. */
    private LongSupplier free;
    /** The size to which the cache could grow at {@link #sampledNs}, and the same beside a full heap. The cache's own growth changes neither. */
    private long freeNowBytes;
    private long freeBesideHeapBytes;
    private long sampledNs;

    /** @param caches returns the cache in use. */
    public PageRoom(final NodeSettings settings, final Supplier<PageCache> caches) {
        this(settings.storageIo(), () -> fileOf(settings), settings.nanoClock(), settings.hooks(), caches);
    }

    /** @param file returns the path at which to create the spill file. */
    public PageRoom(
        final StorageIo io, final Supplier<Path> file, final NanoClock clock, final SimulationHooks hooks, final Supplier<PageCache> caches) {
        this.io = io;
        this.file = file;
        this.clock = clock;
        this.hooks = hooks;
        this.caches = caches;
    }

    /** Tells the listener when the writer begins and ends to spill. */
    public PageRoom onSpilling(final Consumer<Boolean> listener) {
        onSpilling = listener;
        return this;
    }

    /** Makes the writer throw rather than be killed, if pages fit neither the memory nor the disk. That suits a replay which nobody depends on. */
    public PageRoom throwIfExhausted() {
        mayThrow = true;
        return this;
    }

    /** Returns how much would be spilled if this many more bytes of pages were changed. */
    public long excessBytes(final long changedBytes) {
        final PageCache cache = caches.get();
        final long totalBytes = changedBytes + cache.unevictableBytes();
        return totalBytes <= cache.capacityBytes() ? 0 : Math.max(0, totalBytes - Math.max(cache.capacityBytes(), memoryBytes()));
    }

    @Override
    public long memoryBytes() {
        sampleIfDue();
        return forChangedPages(freeBesideHeapBytes);
    }

    private long forChangedPages(final long cacheBytes) {
        return cacheBytes - caches.get().capacityBytes() / CLEAN_DIVISOR - MARGIN_BYTES;
    }

    private boolean isMemoryRunningOut() {
        sampleIfDue();
        final PageCache cache = caches.get();
        return cache.unevictableBytes() - cache.spilledBytes() > Math.max(cache.capacityBytes() + SMALL_BYTES, forChangedPages(freeNowBytes));
    }

    private void sampleIfDue() {
        final long nowNs = clock.nanoTime();
        if (free != null && nowNs - sampledNs < SAMPLE_NS) {
            return;
        }
        sampledNs = nowNs;
        try {
            free = free == null ? ProcessLimits.freeMemory() : free;
            final long bytes = caches.get().usedBytes() + Math.min(free.getAsLong(), Long.MAX_VALUE / 2);
            freeBesideHeapBytes = hooks.pageMemoryBytes(Math.max(0, bytes - HeapUse.untouchedBytesMax()));
            freeNowBytes = hooks.pageMemoryBytes(bytes);
        } catch (final OutOfMemoryError ex) {
            // A full heap must not stop an engine's thread. The last sample stays in use.
        }
    }

    @Override
    public long diskBytes() {
        return usableDiskBytes() - (isMemoryRunningOut() ? 0 : caches.get().unevictableBytes());
    }

    private long usableDiskBytes() {
        try {
            return io.usableSpaceBytes(file.get().getParent());
        } catch (final StorageException | OutOfMemoryError ex) {
            return 0;
        }
    }

    @Override
    public StorageFile createFile() {
        final Path path = file.get();
        deleteLeftover(io, path);
        final StorageFile created = io.open(path, OpenMode.CREATE_NEW);
        try {
            io.delete(path);
        } catch (final StorageException ex) {
            created.close();
            throw ex;
        }
        hooks.onSpillBegun();
        return created;
    }

    @Override
    public void beginSpill() {
        onSpilling.accept(true);
    }

    @Override
    public void endSpill(final boolean isComplete) {
        onSpilling.accept(false);
        if (!isComplete && mayThrow && isMemoryRunningOut()) {
            throw new EngineException("its changed pages exceed the memory at " + (caches.get().unevictableBytes() >> 20) +
                " MiB, and no more of them can be written to a temporary file; give the process more memory, or free disk space");
        }
    }

    /** Deletes the spill file, if a crash has left its name. */
    static void deleteLeftover(final NodeSettings settings) {
        deleteLeftover(settings.storageIo(), fileOf(settings));
    }

    private static void deleteLeftover(final StorageIo io, final Path path) {
        if (io.exists(path)) {
            io.delete(path);
        }
    }

    private static Path fileOf(final NodeSettings settings) {
        return NodeStorage.snapshotDirectory(settings).resolve(FILE_NAME);
    }
}

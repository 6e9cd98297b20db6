package io.cairn.memory;

import io.cairn.fsm.page.ExtentSource;
import io.cairn.wal.io.Advice;
import io.cairn.wal.io.system.Fallbacks;
import io.cairn.wal.io.system.NativeMemory;
import io.cairn.wal.io.system.PosixMemory;
import io.cairn.wal.io.system.SystemPages;
import org.agrona.UnsafeApi;
import org.agrona.collections.LongArrayList;

import java.util.ArrayList;
import java.util.List;

/**
 * Allocates extents with anonymous mmap, so the kernel zeroes each page on first touch. If huge pages are requested, extents are aligned to the huge
 * page size, because madvise has no effect otherwise. Without the POSIX layer, extents come from the C heap, use no huge pages, and stay allocated
 * until this object is unreachable.
 *
 * <p>Closing releases the physical memory. The address ranges stay mapped until this object is unreachable, so a late reader cannot crash the JVM
 * ({@link PosixMemory#vacate}).
 *
 * <p>The Applier allocates. The thread that closes the engine calls {@link #close()} after the Applier has stopped.
 */
public final class AnonymousExtentSource implements ExtentSource {
    private static final long HUGE_PAGE = SystemPages.CURRENT.hugeSizeBytes();
    private static final long UNCOLLECTED_BYTES_MAX = 64L << 20;

    private final boolean hugePages;
    private final Mappings mappings = new Mappings();
    private final List<NativeBlock> blocks = new ArrayList<>();
    private boolean isClosed;

    /** @param hugePages true to request huge pages for extents that are at least one huge page long. */
    public AnonymousExtentSource(final boolean hugePages) {
        this.hugePages = hugePages;
        NativeMemory.whenUnreachable(this, mappings);
    }

    /** Cleanup action that holds the mapped ranges. It must not refer to the source, or the source would never become unreachable. */
    private static final class Mappings implements Runnable {
        private final LongArrayList ranges = new LongArrayList();

        void add(final long address, final long length) {
            ranges.addLong(address);
            ranges.addLong(length);
        }

        void releaseMemory() {
            for (int i = 0; i < ranges.size(); i += 2) {
                PosixMemory.vacate(ranges.getLong(i), ranges.getLong(i + 1));
            }
        }

        /** Unmaps the ranges once the source and all readers of its memory are unreachable. */
        @Override
        public void run() {
            for (int i = 0; i < ranges.size(); i += 2) {
                PosixMemory.unmap(ranges.getLong(i), ranges.getLong(i + 1));
            }
        }
    }

    @Override
    public long allocate(final int lengthBytes) {
        if (isClosed) {
            return 0;
        }
        return PosixMemory.isAvailable() ? map(lengthBytes) : allocateBlock(lengthBytes);
    }

    private long allocateBlock(final int lengthBytes) {
        if (blocks.isEmpty() && NativeBlock.totalBytes() > UNCOLLECTED_BYTES_MAX) {
            // Only a garbage collection frees the extents of closed engines, and a quiet heap may never trigger one. The JDK does the same for direct
            // buffers.
            System.gc();
        }
        final NativeBlock block;
        try {
            block = new NativeBlock((long)lengthBytes + SystemPages.CURRENT.sizeBytes());
        } catch (final OutOfMemoryError ex) {
            return 0;
        }
        blocks.add(block);
        final long address = SystemPages.CURRENT.alignUp(block.address());
        UnsafeApi.setMemory(address, lengthBytes, (byte)0);
        return address;
    }

    private long map(final int lengthBytes) {
        final boolean huge = hugePages && lengthBytes >= HUGE_PAGE;
        final long mapped = huge ? lengthBytes + HUGE_PAGE : lengthBytes;
        final long base = PosixMemory.mapAnonymous(mapped);
        if (base == 0) {
            return 0;
        }
        mappings.add(base, mapped);
        if (!huge) {
            return base;
        }
        final long aligned = (base + HUGE_PAGE - 1) & -HUGE_PAGE;
        if (!PosixMemory.advise(aligned, lengthBytes, Advice.HUGE_PAGE)) {
            Fallbacks.report(
                "huge-pages", "madvise(MADV_HUGEPAGE) was refused, so a large state is read more slowly; use a kernel with transparent huge pages");
        }
        return aligned;
    }

    @Override
    public void close() {
        if (!isClosed) {
            isClosed = true;
            mappings.releaseMemory();
        }
    }
}

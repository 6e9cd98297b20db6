package io.cairn.fsm.page;

import org.agrona.UnsafeApi;

import java.util.Arrays;

/** A {@link PageMemory} that keeps every page in memory, at a fixed address within a large block (an extent). */
final class ExtentMemory implements PageMemory {
    private final ExtentSource source;
    private final long[] extents;
    private final int extentShift;
    private final int extentMask;
    private final int pageShift;

    ExtentMemory(final ExtentSource source, final int pageSize, final int extentPages, final int pagesMax) {
        this.source = source;
        pageShift = Integer.numberOfTrailingZeros(pageSize);
        extentShift = Integer.numberOfTrailingZeros(extentPages);
        extentMask = extentPages - 1;
        extents = new long[(int)(((long)pagesMax + extentPages - 1) >>> extentShift)];
    }

    @Override
    public boolean evicts() {
        return false;
    }

    @Override
    public boolean addExtent(final int extent) {
        final long address = source.allocate(1 << pageShift + extentShift);
        if (address == 0) {
            return false;
        }
        PageStateException.check((address & Math.min((1 << pageShift) - 1, 4095)) == 0, "the extent source returned an address that is not aligned");
        if (extent == 0) {
            // Map all unallocated extents to the first one. A reader whose pin was released may follow an invalid page id, and that must not crash
            // the process.
            Arrays.fill(extents, address);
        }
        extents[extent] = address;
        return true;
    }

    @Override
    public long address(final int pageId) {
        return extents[pageId >>> extentShift] + ((long)(pageId & extentMask) << pageShift);
    }

    @Override
    public void copyTo(final int pageId, final long address) {
        UnsafeApi.copyMemory(address(pageId), address, 1L << pageShift);
    }

    @Override
    public void close() {
        source.close();
    }
}

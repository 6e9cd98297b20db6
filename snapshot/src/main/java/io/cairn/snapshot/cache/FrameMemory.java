package io.cairn.snapshot.cache;

import io.cairn.fsm.page.ExtentSource;
import io.cairn.wal.io.Advice;
import io.cairn.wal.io.system.PosixMemory;
import io.cairn.wal.io.system.SystemPages;
import org.agrona.collections.LongArrayList;

import java.util.Arrays;

/**
 * Allocates frame memory from the operating system in extents, and releases it frame by frame. Thread-safe.
 *
 * <p>The kernel refills holes in a region that is eligible for huge pages, which would undo a release. Huge pages are therefore disabled for an
 * extent while any of its frames is released. A fully released extent is reused like a new one.
 */
final class FrameMemory {
    private final ExtentSource source;
    private final int extentBytes;
    private final int pageSize;
    private final boolean hugePages;
    private final LongArrayList releasedFrames = new LongArrayList();
    /** Extents whose frames have all been released. Those frames are not listed in {@link #releasedFrames}. */
    private final LongArrayList emptyExtents = new LongArrayList();
    /** The extent addresses in ascending order. The parallel array counts the released frames of each extent. */
    private long[] extents = new long[0];
    private int[] releasedCounts = new int[0];
    private long nextUnusedFrame;
    private long unusedEnd;

    FrameMemory(final ExtentSource source, final int extentBytes, final int pageSize, final boolean hugePages) {
        this.source = source;
        this.extentBytes = Math.max(extentBytes, pageSize);
        this.pageSize = pageSize;
        this.hugePages = hugePages && extentBytes >= SystemPages.CURRENT.hugeSizeBytes();
    }

    boolean usesHugePages() {
        return hugePages;
    }

    /** Returns a frame, or 0 if the operating system has no memory. */
    synchronized long take() {
        if (!releasedFrames.isEmpty()) {
            final long frame = releasedFrames.removeAt(releasedFrames.size() - 1);
            final int extent = extentOf(frame);
            if (--releasedCounts[extent] == 0 && hugePages) {
                advise(extents[extent], extentBytes, Advice.HUGE_PAGE);
            }
            return frame;
        }
        if (nextUnusedFrame == unusedEnd && !reuseExtent() && !addExtent()) {
            return 0;
        }
        nextUnusedFrame += pageSize;
        return nextUnusedFrame - pageSize;
    }

    /** Releases frames to the operating system, and sorts the array. No thread may still be reading them. */
    void release(final long[] frames) {
        Arrays.sort(frames);
        int first = 0;
        for (int i = 1; i <= frames.length; i++) {
            if (i == frames.length || frames[i] != frames[i - 1] + pageSize) {
                advise(frames[first], (long)(i - first) * pageSize, Advice.DONT_NEED);
                first = i;
            }
        }
        onReleased(frames);
    }

    /** Returns an address such that at least {@code frames} resident frames, and not many more, lie at or above it. */
    synchronized long startOfHighest(final long frames) {
        long bytes = frames * pageSize;
        for (int i = extents.length - 1; i >= 0; i--) {
            final long end = extents[i] + extentBytes;
            final long usedBytes = (end == unusedEnd ? nextUnusedFrame : end) - extents[i] - (long)releasedCounts[i] * pageSize;
            if (usedBytes >= bytes) {
                return extents[i] + usedBytes - bytes;
            }
            bytes -= usedBytes;
        }
        return 0;
    }

    /** Releases the memory of all frames. They stay mapped and read as zeros. */
    synchronized void clear() {
        for (final long extent : extents) {
            advise(extent, extentBytes, Advice.DONT_NEED);
        }
    }

    private synchronized void onReleased(final long[] frames) {
        for (final long frame : frames) {
            final int extent = extentOf(frame);
            final long start = extents[extent];
            releasedFrames.addLong(frame);
            if (releasedCounts[extent]++ == 0 && hugePages) {
                advise(start, extentBytes, Advice.NO_HUGE_PAGE);
            }
            if (releasedCounts[extent] == extentBytes / pageSize) {
                releasedFrames.removeIfLong(other -> other >= start && other < start + extentBytes);
                emptyExtents.addLong(start);
            }
        }
    }

    private boolean reuseExtent() {
        if (emptyExtents.isEmpty()) {
            return false;
        }

        nextUnusedFrame = emptyExtents.removeAt(emptyExtents.size() - 1);
        unusedEnd = nextUnusedFrame + extentBytes;
        releasedCounts[extentOf(nextUnusedFrame)] = 0;
        if (hugePages) {
            advise(nextUnusedFrame, extentBytes, Advice.HUGE_PAGE);
        }
        return true;
    }

    private boolean addExtent() {
        final long address = source.allocate(extentBytes);
        if (address == 0) {
            return false;
        }
        final int count = extents.length;
        if (count == 0 && hugePages) {
            // A small state would take, and zero, a whole huge page.
            advise(address, SystemPages.CURRENT.hugeSizeBytes(), Advice.NO_HUGE_PAGE);
        }
        final int at = extentOf(address) + 1;
        extents = Arrays.copyOf(extents, count + 1);
        releasedCounts = Arrays.copyOf(releasedCounts, count + 1);
        System.arraycopy(extents, at, extents, at + 1, count - at);
        System.arraycopy(releasedCounts, at, releasedCounts, at + 1, count - at);
        extents[at] = address;
        releasedCounts[at] = 0;
        nextUnusedFrame = address;
        unusedEnd = address + extentBytes;
        return true;
    }

    private int extentOf(final long address) {
        final int found = Arrays.binarySearch(extents, address);
        return found >= 0 ? found : -found - 2;
    }

    private static void advise(final long address, final long lengthBytes, final Advice advice) {
        final long inner = SystemPages.CURRENT.innerLength(address, lengthBytes);
        if (inner > 0) {
            PosixMemory.advise(SystemPages.CURRENT.alignUp(address), inner, advice);
        }
    }
}

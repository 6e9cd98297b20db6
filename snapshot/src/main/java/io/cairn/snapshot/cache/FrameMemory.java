package io.cairn.snapshot.cache;

import io.cairn.fsm.page.ExtentSource;
import io.cairn.wal.io.Advice;
import io.cairn.wal.io.PosixMemory;
import io.cairn.wal.io.SystemPages;
import org.agrona.collections.LongArrayList;

import java.util.Arrays;

/**
 * Takes the memory of frames from the system, an extent at a time, and returns it a frame at a time. Any thread.
 * <p>
 * The kernel fills the holes of a region that may have huge pages, which would undo the return. So an extent has no huge pages while any of its
 * frames is returned. One that is returned whole is used again like a new one.
 */
final class FrameMemory {
    private final ExtentSource source;
    private final int extentBytes;
    private final int pageSize;
    private final boolean hugePages;
    private final LongArrayList returned = new LongArrayList();
    /** Extents that are returned whole. Their frames are not in the other list. */
    private final LongArrayList vacant = new LongArrayList();
    /** Addresses in ascending order, and how many frames of each are returned. */
    private long[] extents = new long[0];
    private int[] returnedCounts = new int[0];
    private long nextFresh;
    private long freshEnd;

    FrameMemory(final ExtentSource source, final int extentBytes, final int pageSize, final boolean hugePages) {
        this.source = source;
        this.extentBytes = Math.max(extentBytes, pageSize);
        this.pageSize = pageSize;
        this.hugePages = hugePages && extentBytes >= SystemPages.CURRENT.hugeSizeBytes();
    }

    boolean usesHugePages() {
        return hugePages;
    }

    /** @return a frame, or 0 if the system has no memory. */
    synchronized long take() {
        if (!returned.isEmpty()) {
            final long frame = returned.removeAt(returned.size() - 1);
            final int extent = extentOf(frame);
            if (--returnedCounts[extent] == 0 && hugePages) {
                advise(extents[extent], extentBytes, Advice.HUGE_PAGE);
            }
            return frame;
        }
        if (nextFresh == freshEnd && !reuseExtent() && !addExtent()) {
            return 0;
        }
        nextFresh += pageSize;
        return nextFresh - pageSize;
    }

    /** Returns frames that nobody reads any more. Sorts the array. */
    void release(final long[] frames) {
        Arrays.sort(frames);
        int first = 0;
        for (int i = 1; i <= frames.length; i++) {
            if (i == frames.length || frames[i] != frames[i - 1] + pageSize) {
                advise(frames[first], (long)(i - first) * pageSize, Advice.DONT_NEED);
                first = i;
            }
        }
        onReturned(frames);
    }

    /** @return an address with at least so many frames in use at or above it, and few more. */
    synchronized long startOfHighest(final long frames) {
        long bytes = frames * pageSize;
        for (int i = extents.length - 1; i >= 0; i--) {
            final long end = extents[i] + extentBytes;
            final long usedBytes = (end == freshEnd ? nextFresh : end) - extents[i] - (long)returnedCounts[i] * pageSize;
            if (usedBytes >= bytes) {
                return extents[i] + usedBytes - bytes;
            }
            bytes -= usedBytes;
        }
        return 0;
    }

    /** Drops the content of every frame, returned or not. They stay readable, as zeros. */
    synchronized void clear() {
        for (final long extent : extents) {
            advise(extent, extentBytes, Advice.DONT_NEED);
        }
    }

    private synchronized void onReturned(final long[] frames) {
        for (final long frame : frames) {
            final int extent = extentOf(frame);
            final long start = extents[extent];
            returned.addLong(frame);
            if (returnedCounts[extent]++ == 0 && hugePages) {
                advise(start, extentBytes, Advice.NO_HUGE_PAGE);
            }
            if (returnedCounts[extent] == extentBytes / pageSize) {
                returned.removeIfLong(other -> other >= start && other < start + extentBytes);
                vacant.addLong(start);
            }
        }
    }

    private boolean reuseExtent() {
        if (vacant.isEmpty()) {
            return false;
        }

        nextFresh = vacant.removeAt(vacant.size() - 1);
        freshEnd = nextFresh + extentBytes;
        returnedCounts[extentOf(nextFresh)] = 0;
        if (hugePages) {
            advise(nextFresh, extentBytes, Advice.HUGE_PAGE);
        }
        return true;
    }

    private boolean addExtent() {
        final long address = source.allocate(extentBytes);
        if (address == 0) {
            return false;
        }
        final int count = extents.length;
        final int at = extentOf(address) + 1;
        extents = Arrays.copyOf(extents, count + 1);
        returnedCounts = Arrays.copyOf(returnedCounts, count + 1);
        System.arraycopy(extents, at, extents, at + 1, count - at);
        System.arraycopy(returnedCounts, at, returnedCounts, at + 1, count - at);
        extents[at] = address;
        returnedCounts[at] = 0;
        nextFresh = address;
        freshEnd = address + extentBytes;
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

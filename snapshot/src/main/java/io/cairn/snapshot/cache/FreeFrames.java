package io.cairn.snapshot.cache;

import org.agrona.collections.LongArrayList;

/**
 * The free frames, split at an address. Frames below it are reused first, and the others are released to the operating system first. Guarded by the
 * {@link FramePool}'s lock.
 */
final class FreeFrames {
    static final long UNDIVIDED = Long.MAX_VALUE;

    private final LongArrayList low = new LongArrayList();
    private final LongArrayList high = new LongArrayList();
    private long limit = UNDIVIDED;

    int size() {
        return low.size() + high.size();
    }

    int lowCount() {
        return low.size();
    }

    int highCount() {
        return high.size();
    }

    long limit() {
        return limit;
    }

    void divideAt(final long address) {
        if (address != limit) {
            final long[] frames = takeHighFirst(size());
            limit = address;
            for (final long frame : frames) {
                add(frame);
            }
        }
    }

    void add(final long frame) {
        (frame < limit ? low : high).addLong(frame);
    }

    long takeLowFirst() {
        return takeLast(low.isEmpty() ? high : low);
    }

    long[] takeHighFirst(final int count) {
        final long[] frames = new long[count];
        for (int i = 0; i < count; i++) {
            frames[i] = takeLast(high.isEmpty() ? low : high);
        }
        return frames;
    }

    private static long takeLast(final LongArrayList frames) {
        return frames.removeAt(frames.size() - 1);
    }
}

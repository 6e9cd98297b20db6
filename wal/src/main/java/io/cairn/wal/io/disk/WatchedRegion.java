package io.cairn.wal.io.disk;

import io.cairn.wal.io.Advice;
import io.cairn.wal.io.MappedRegion;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.concurrent.atomic.AtomicBoolean;

/** Wraps a region and runs a callback after it has been unmapped. It does not forward the optional hint methods, which work only on Linux. */
final class WatchedRegion implements MappedRegion {
    private final MappedRegion region;
    private final Runnable onUnmapped;
    private final AtomicBoolean isClosed = new AtomicBoolean();

    WatchedRegion(final MappedRegion region, final Runnable onUnmapped) {
        this.region = region;
        this.onUnmapped = onUnmapped;
    }

    @Override
    public UnsafeBuffer buffer() {
        return region.buffer();
    }

    @Override
    public void force(final int offset, final int length) {
        region.force(offset, length);
    }

    @Override
    public void markDirty(final int offset, final int length) {
        region.markDirty(offset, length);
    }

    @Override
    public void advise(final Advice advice) {
        region.advise(advice);
    }

    @Override
    public void close() {
        if (isClosed.compareAndSet(false, true)) {
            region.close();
            onUnmapped.run();
        }
    }
}

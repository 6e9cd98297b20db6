package io.cairn.wal.io;

import org.agrona.concurrent.UnsafeBuffer;

import java.util.concurrent.atomic.AtomicBoolean;

/** A region that tells its owner when it has been unmapped. It passes on no optional hints, which only Linux takes. */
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

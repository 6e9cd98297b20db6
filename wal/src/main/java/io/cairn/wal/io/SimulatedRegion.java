package io.cairn.wal.io;

import org.agrona.concurrent.UnsafeBuffer;

/** A mapping of a {@link SimulatedFile}, which points directly into the simulated page cache. */
final class SimulatedRegion implements MappedRegion {
    private final SimulatedFile file;
    private final SimulatedContent content;
    private final long position;
    private final UnsafeBuffer buffer;
    private final int processGeneration;
    private boolean closed;

    SimulatedRegion(final SimulatedFile file, final SimulatedContent content, final long position, final int lengthBytes) {
        this.file = file;
        this.content = content;
        this.position = position;
        this.processGeneration = file.io().processGeneration();
        this.buffer = new UnsafeBuffer(content.openRegion() + position, lengthBytes);
        file.io().regionOpened();
    }

    @Override
    public UnsafeBuffer buffer() {
        file.checkAlive();
        if (closed) {
            throw new IllegalStateException(file.path() + ": the region is unmapped");
        }
        return buffer;
    }

    @Override
    public void force(final int offset, final int length) {
        if (closed) {
            throw new IllegalStateException(file.path() + ": the region is unmapped");
        }
        if (offset < 0 || length < 0 || offset + length > buffer.capacity()) {
            throw new IndexOutOfBoundsException(file.path() + ": range " + offset + "+" + length + " of a region of " + buffer.capacity());
        }
        file.force(SimulatedOperation.FORCE_RANGE, position + offset, position + offset + length);
    }

    @Override
    public void markDirty(final int offset, final int length) {
        file.checkAlive();
        final long page = (position + offset) / SimulatedContent.PAGE * SimulatedContent.PAGE;
        if (content.isUnreadable(page, (int)(position + offset + length - page))) {
            throw new IllegalStateException(file.path() + ": a sector that cannot be read is touched from " + page + " on: the process ends");
        }
        content.onWritten(position + offset, length);
    }

    @Override
    public boolean tryLoad(final int offset, final int length) {
        return !content.isUnreadable(position + offset, length);
    }

    @Override
    public void advise(final Advice advice) {
        file.checkAlive();
    }

    @Override
    public void close() {
        if (!closed) {
            closed = true;
            buffer.wrap(buffer.addressOffset(), 0);
            if (processGeneration == file.io().processGeneration()) {
                content.regionClosed();
                file.io().regionClosed();
            }
        }
    }
}

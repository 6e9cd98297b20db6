package io.cairn.wal.io.disk;

import io.cairn.wal.io.Advice;
import io.cairn.wal.io.MappedRegion;
import io.cairn.wal.io.system.PosixMemory;
import io.cairn.wal.io.system.SystemPages;
import io.cairn.wal.platform.OperatingSystem;
import org.agrona.BufferUtil;
import org.agrona.UnsafeApi;
import org.agrona.concurrent.UnsafeBuffer;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A shared file mapping created by a {@link FileChannel}. The JDK extends the mapping to page boundaries, so any range inside it can safely be
 * rounded out to page boundaries too.
 */
final class ChannelMappedRegion implements MappedRegion {
    private static final SystemPages PAGES = SystemPages.CURRENT;
    /**
     * The length of one read-ahead request. The kernel silently caps each request at the device's read-ahead window, which is 128 KiB by default and
     * in practice never less.
     */
    private static final int READ_AHEAD_LENGTH = 128 << 10;

    private static volatile boolean isUnmapLinked;

    private final Path path;
    private final FileChannel channel;
    private final long position;
    private final MappedByteBuffer mapping;
    private final UnsafeBuffer buffer;
    private final AtomicBoolean closed = new AtomicBoolean();

    ChannelMappedRegion(final Path path, final FileChannel channel, final long position, final int lengthBytes, final boolean writable) {
        this.path = path;
        this.channel = channel;
        this.position = position;
        try {
            if (!isUnmapLinked) {
                // Unmap once now, before the heap can be full. The JVM allocates during its first unmap, and the JDK exits the process if an unmap
                // fails.
                BufferUtil.free(channel.map(FileChannel.MapMode.READ_ONLY, position, lengthBytes));
                isUnmapLinked = true;
            }
            mapping = channel.map(writable ? FileChannel.MapMode.READ_WRITE : FileChannel.MapMode.READ_ONLY, position, lengthBytes);
        } catch (final IOException failure) {
            throw FileRefusal.of(path, "the file cannot be mapped", failure);
        }
        buffer = new UnsafeBuffer(mapping);
    }

    @Override
    public UnsafeBuffer buffer() {
        return buffer;
    }

    @Override
    public void force(final int offset, final int length) {
        buffer.boundsCheck(offset, length);
        try {
            mapping.force(offset, length);
            if (!OperatingSystem.CURRENT.syncsMappingAndFileTogether()) {
                channel.force(false);
            }
        } catch (final UncheckedIOException failure) {
            throw FileRefusal.of(path, "syncing " + length + " bytes at " + offset + " failed", failure.getCause());
        } catch (final IOException failure) {
            throw FileRefusal.of(path, "syncing " + length + " bytes at " + offset + " failed", failure);
        }
    }

    /** Flushes stores made through the mapping to the file, so that the following fsync covers them. Does nothing after the region is unmapped. */
    synchronized void flush() {
        try {
            if (!closed.get()) {
                mapping.force();
            }
        } catch (final UncheckedIOException failure) {
            throw FileRefusal.of(path, "the mapping cannot be flushed", failure.getCause());
        }
    }

    @Override
    public void markDirty(final int offset, final int length) {
        buffer.boundsCheck(offset, length);
        final long until = buffer.addressOffset() + offset + length;
        for (long at = PAGES.alignDown(buffer.addressOffset() + offset); at < until; at += PAGES.sizeBytes()) {
            UnsafeApi.getAndAddInt(null, at, 0);
        }
    }

    @Override
    public boolean populate(final int offset, final int length) {
        buffer.boundsCheck(offset, length);
        final long from = PAGES.alignDown(buffer.addressOffset() + offset);
        return PosixMemory.populate(from, buffer.addressOffset() + offset + length - from);
    }

    @Override
    public boolean tryLoad(final int offset, final int length) {
        final long from = PAGES.alignDown(buffer.addressOffset() + offset);
        final long lengthBytes = buffer.addressOffset() + offset + length - from;
        if (PosixMemory.tryLoad(from, lengthBytes)) {
            return true;
        }
        // The bad sector may lie elsewhere in a large folio.
        new CachedChannel(channel).dropFolios(position + offset, length);
        return PosixMemory.tryLoad(from, lengthBytes);
    }

    @Override
    public void advise(final Advice advice) {
        advise(advice, 0, buffer.capacity());
    }

    @Override
    public void prefetch(final int offset, final int length) {
        advise(Advice.WILL_NEED, offset, Math.min(length, buffer.capacity() - offset));
    }

    @Override
    public void dropPageTable(final int offset, final int length) {
        buffer.boundsCheck(offset, length);
        advise(Advice.DONT_NEED, offset, length);
    }

    private void advise(final Advice advice, final int offset, final int length) {
        final long from = PAGES.alignDown(buffer.addressOffset() + offset);
        final long until = buffer.addressOffset() + offset + length;
        final long step = advice == Advice.WILL_NEED ? READ_AHEAD_LENGTH : until - from;
        for (long at = from; at < until; at += step) {
            PosixMemory.advise(at, Math.min(step, until - at), advice);
        }
    }

    @Override
    public synchronized void close() {
        if (closed.compareAndSet(false, true)) {
            BufferUtil.free(mapping);
        }
    }
}

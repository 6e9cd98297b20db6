package io.cairn.wal.io.disk;

import io.cairn.wal.io.Advice;
import io.cairn.wal.io.system.PosixMemory;
import io.cairn.wal.io.system.SystemPages;
import org.agrona.BufferUtil;

import java.io.IOException;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.util.Arrays;

/**
 * Prefetches ranges of a file without waiting for them. The JDK has no {@code posix_fadvise}, so this applies {@code MADV_WILLNEED} to a mapping that
 * is never accessed. Thread-safe.
 */
final class ReadAhead {
    private static final int WINDOW_SHIFT = 30;

    private final FileChannel channel;
    private MappedByteBuffer[] windows = {};
    private boolean isDisabled = !PosixMemory.isAvailable();

    ReadAhead(final FileChannel channel) {
        this.channel = channel;
    }

    void request(final long position, final int length) {
        // A concurrent close may unmap this address, but advice about an unmapped address is harmless.
        final long address = address(position);
        if (address != 0) {
            PosixMemory.advise(SystemPages.CURRENT.alignDown(address), SystemPages.CURRENT.outerLength(address, length), Advice.WILL_NEED);
        }
    }

    private synchronized long address(final long position) {
        final int index = (int)(position >>> WINDOW_SHIFT);
        final long start = (long)index << WINDOW_SHIFT;
        if (!isDisabled && (index >= windows.length || windows[index] == null)) {
            try {
                windows = Arrays.copyOf(windows, Math.max(windows.length, index + 1));
                windows[index] = channel.map(FileChannel.MapMode.READ_ONLY, start, Math.max(0, Math.min(1L << WINDOW_SHIFT, channel.size() - start)));
            } catch (final IOException refused) {
                isDisabled = true;
            }
        }
        return isDisabled || position - start >= windows[index].capacity() ? 0 : BufferUtil.address(windows[index]) + position - start;
    }

    synchronized void close() {
        isDisabled = true;
        for (final MappedByteBuffer window : windows) {
            if (window != null) {
                BufferUtil.free(window);
            }
        }
        windows = new MappedByteBuffer[0];
    }
}

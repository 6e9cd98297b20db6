package io.cairn.wal.io;

import org.agrona.BufferUtil;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Writes a range of a file to the device and spins until it is there, so that the fsync which follows sleeps once, for the flush of the device's
 * cache, instead of twice.
 * <p>
 * This makes nothing durable and consumes no error: it only does early what the kernel may do at any time. So the fsync keeps its whole meaning, and
 * a crash needs no argument of its own. One thread at a time.
 */
public final class PolledWriteBack {
    /** A longer range comes from so many callers that they need the core. */
    private static final int LENGTH_MAX = 8 << 10;
    /** Short, because on a busy host a write that is late completes sooner once this thread sleeps. */
    private static final long SPIN_MAX_NS = 100_000;
    /** A {@code struct cachestat_range}, and then a {@code struct cachestat}. */
    private static final int STATISTICS_OFFSET = 2 * Long.BYTES;
    private static final int WRITE_BACK_PAGES_OFFSET = STATISTICS_OFFSET + 2 * Long.BYTES;
    private static final int MEMORY_LENGTH = STATISTICS_OFFSET + 5 * Long.BYTES;
    private static final boolean IS_SUPPORTED = List.of("amd64", "aarch64").contains(System.getProperty("os.arch", "")) &&
        Platform.isAtLeast(System.getProperty("os.version", ""), 6, 5) && PosixMemory.isAvailable() && isUnfiltered(Path.of("/proc/self/status"));

    private final ByteBuffer memory = ByteBuffer.allocateDirect(MEMORY_LENGTH).order(ByteOrder.nativeOrder());
    private final long address = BufferUtil.address(memory);
    private final PollBackoff backoff = new PollBackoff();
    private boolean isRefused = !IS_SUPPORTED;

    /** A seccomp filter may kill the process for a system call that it does not list. */
    static boolean isUnfiltered(final Path status) {
        try {
            return Files.readString(status, StandardCharsets.ISO_8859_1).contains("\nSeccomp:\t0");
        } catch (final IOException unknown) {
            return false;
        }
    }

    /**
     * Spins for a fraction of a millisecond at most, and seldom where the device is slower than that.
     *
     * @return true if no page of the range is on its way to the device any more.
     */
    public boolean tryWrite(final StorageFile file, final long position, final int length) {
        final int fd = file instanceof ChannelStorageFile real ? real.descriptor() : -1;
        if (isRefused || fd < 0 || length <= 0 || length > LENGTH_MAX || !backoff.allows() || !PosixMemory.startWriteBack(fd, position, length)) {
            return false;
        }
        memory.putLong(0, position).putLong(Long.BYTES, length);
        final long startNs = System.nanoTime();
        boolean isWritten;
        long elapsedNs;
        do {
            isRefused = !PosixMemory.cacheStatistics(fd, address, address + STATISTICS_OFFSET);
            isWritten = !isRefused && memory.getLong(WRITE_BACK_PAGES_OFFSET) == 0;
            elapsedNs = System.nanoTime() - startNs;
        } while (!isWritten && !isRefused && elapsedNs <= SPIN_MAX_NS);
        backoff.onPolled(elapsedNs, !isWritten);
        return isWritten;
    }
}

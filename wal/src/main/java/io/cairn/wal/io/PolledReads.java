package io.cairn.wal.io;

import org.agrona.BufferUtil;
import org.agrona.UnsafeApi;

import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * Reads a file with {@code RWF_NOWAIT}, which starts the transfer from the device and returns, and yields until the bytes are there. A thread that
 * sleeps instead lets its core go idle, and waking that core takes about half as long as a read from a fast SSD.
 * <p>
 * An error looks like a timeout: the caller's ordinary read reports it. Any thread.
 */
final class PolledReads {
    /** In earlier kernels such a read only looks into the cache. */
    private static final boolean STARTS_TRANSFER = Platform.isAtLeast(System.getProperty("os.version", ""), 6, 12);
    /** Of a {@code struct iovec}. */
    private static final int VECTOR_LENGTH = 2 * Long.BYTES;
    private static final long BEYOND_ANY_FILE = 1L << 62;
    private static final int UNOPENED = Integer.MIN_VALUE;
    private static final int NONE = -1;

    private final Path path;
    private final PollBackoff backoff = new PollBackoff();
    private int fd = UNOPENED;
    private int users;
    private boolean isClosed;

    PolledReads(final Path path) {
        this.path = path;
    }

    /** @return true if the buffer is filled up to its limit. Its position does not move. */
    boolean tryRead(final long position, final ByteBuffer dst) {
        if (!STARTS_TRANSFER || !dst.isDirect() || !backoff.allows()) {
            return false;
        }
        final long vector = UnsafeApi.allocateMemory(VECTOR_LENGTH);
        try {
            UnsafeApi.putLong(vector, BufferUtil.address(dst) + dst.position());
            UnsafeApi.putLong(vector + Long.BYTES, dst.remaining());
            return tryRead(vector, position, dst.remaining());
        } finally {
            UnsafeApi.freeMemory(vector);
        }
    }

    private boolean tryRead(final long vector, final long position, final int length) {
        final int descriptor = acquire(vector);
        if (descriptor < 0) {
            return false;
        }
        try {
            return PosixMemory.readNoWait(descriptor, vector, position) == length || poll(descriptor, vector, position, length);
        } finally {
            release();
        }
    }

    private boolean poll(final int descriptor, final long vector, final long position, final int length) {
        final long startNs = System.nanoTime();
        boolean isRead;
        long elapsedNs;
        do {
            Thread.yield();
            isRead = PosixMemory.readNoWait(descriptor, vector, position) == length;
            elapsedNs = System.nanoTime() - startNs;
        } while (!isRead && elapsedNs <= PollBackoff.TIMEOUT_NS);
        backoff.onPolled(elapsedNs);
        return isRead;
    }

    /**
     * A file system without {@code RWF_NOWAIT}, such as overlayfs, fails every read with {@code EOPNOTSUPP}, which must not be taken for a transfer
     * in progress. A read beyond the end of the file tells them apart: it needs no transfer, and returns 0 where the flag is supported.
     */
    private int open(final long vector) {
        final int descriptor = PosixMemory.openForNoWait(path);
        if (descriptor >= 0 && PosixMemory.readNoWait(descriptor, vector, BEYOND_ANY_FILE) != 0) {
            PosixMemory.close(descriptor);
            return NONE;
        }
        return descriptor;
    }

    /** The descriptor stays open while it is used, or its number could come to mean another file. */
    private synchronized int acquire(final long vector) {
        if (fd == UNOPENED && !isClosed) {
            fd = open(vector);
        }
        if (isClosed || fd < 0) {
            return NONE;
        }
        users++;
        return fd;
    }

    private synchronized void release() {
        users--;
        closeIfUnused();
    }

    synchronized void close() {
        isClosed = true;
        closeIfUnused();
    }

    private void closeIfUnused() {
        if (isClosed && users == 0 && fd >= 0) {
            PosixMemory.close(fd);
            fd = NONE;
        }
    }
}

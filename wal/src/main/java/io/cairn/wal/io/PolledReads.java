package io.cairn.wal.io;

import org.agrona.BufferUtil;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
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
    /** A {@code struct iovec}. A JDK type only, so that an application's thread does not keep Cairn's class loader alive. */
    private static final ThreadLocal<ByteBuffer> VECTOR = new ThreadLocal<>();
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
        final long vector = vector(dst);
        final int descriptor = acquire();
        if (descriptor < 0) {
            return false;
        }
        try {
            return PosixMemory.readNoWait(descriptor, vector, position) == dst.remaining() || poll(descriptor, vector, position, dst.remaining());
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

    private static long vector(final ByteBuffer dst) {
        ByteBuffer vector = VECTOR.get();
        if (vector == null) {
            vector = ByteBuffer.allocateDirect(2 * Long.BYTES).order(ByteOrder.nativeOrder());
            VECTOR.set(vector);
        }
        return BufferUtil.address(vector.putLong(0, BufferUtil.address(dst) + dst.position()).putLong(Long.BYTES, dst.remaining()));
    }

    /** The descriptor stays open while it is used, or its number could come to mean another file. */
    private synchronized int acquire() {
        if (fd == UNOPENED && !isClosed) {
            fd = PosixMemory.openForNoWait(path);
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

package io.cairn.memory;

import io.cairn.wal.io.system.NativeMemory;
import org.agrona.UnsafeApi;

import java.util.concurrent.atomic.AtomicLong;

/**
 * A block of C heap memory that needs no native library and does not count against {@code -XX:MaxDirectMemorySize}. It is freed by {@link #close()},
 * or after this object becomes unreachable. Thread-safe.
 */
public final class NativeBlock implements AutoCloseable {
    private static final AtomicLong TOTAL_BYTES = new AtomicLong();

    private final Allocation allocation;

    /** Cleanup action that frees the memory. It must not refer to the block, or the block would never become unreachable. */
    private record Allocation(AtomicLong address, long lengthBytes) implements Runnable {
        @Override
        public void run() {
            final long owned = address.getAndSet(0);
            if (owned != 0) {
                UnsafeApi.freeMemory(owned);
                TOTAL_BYTES.getAndAdd(-lengthBytes);
            }
        }
    }

    /**
     * Allocates uninitialized memory.
     *
     * @throws OutOfMemoryError if the operating system refuses the allocation.
     */
    public NativeBlock(final long lengthBytes) {
        allocation = new Allocation(new AtomicLong(UnsafeApi.allocateMemory(lengthBytes)), lengthBytes);
        TOTAL_BYTES.getAndAdd(lengthBytes);
        NativeMemory.whenUnreachable(this, allocation);
    }

    /** Returns the total size of all blocks that have not been freed. */
    static long totalBytes() {
        return TOTAL_BYTES.get();
    }

    /** Returns the start address, or 0 if the block is empty or closed. */
    public long address() {
        return allocation.address.get();
    }

    @Override
    public void close() {
        allocation.run();
    }
}

package io.cairn.memory;

import io.cairn.wal.io.NativeMemory;
import org.agrona.UnsafeApi;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Memory from the C heap. It needs no native library and does not count against {@code -XX:MaxDirectMemorySize}. It is freed by {@link #close()}, or
 * else after this object has become unreachable. Any thread.
 */
public final class NativeBlock implements AutoCloseable {
    private static final AtomicLong TOTAL_BYTES = new AtomicLong();

    private final Allocation allocation;

    /** Must not refer to the block. */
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
     * @param lengthBytes to allocate, with any content.
     * @throws OutOfMemoryError if the system refuses.
     */
    public NativeBlock(final long lengthBytes) {
        allocation = new Allocation(new AtomicLong(UnsafeApi.allocateMemory(lengthBytes)), lengthBytes);
        TOTAL_BYTES.getAndAdd(lengthBytes);
        NativeMemory.whenUnreachable(this, allocation);
    }

    /** Of all blocks that are not freed yet. */
    static long totalBytes() {
        return TOTAL_BYTES.get();
    }

    /** @return 0 if the block is empty or closed. */
    public long address() {
        return allocation.address.get();
    }

    @Override
    public void close() {
        allocation.run();
    }
}

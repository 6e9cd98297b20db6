package io.cairn.wal.io;

import org.agrona.BitUtil;
import org.agrona.BufferUtil;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * A pool of page-aligned off-heap buffers for simulated files, grouped by capacity. Returned buffers are never freed explicitly, so a stale access
 * reads garbage instead of crashing the JVM. Small buffers come from the heap instead, which is much cheaper. Not thread-safe.
 */
final class MemoryPool {
    private static final int PAGE = 4096;
    private static final int ON_HEAP_BYTES_MAX = 32 << 10;
    private static final int FREE_PER_CAPACITY_MAX = 256;

    private final List<ArrayDeque<ByteBuffer>> free = new ArrayList<>();

    MemoryPool() {
        for (int i = 0; i < Integer.SIZE; i++) {
            free.add(new ArrayDeque<>());
        }
    }

    /** Returns a zeroed buffer of at least {@code lengthBytes} bytes. */
    UnsafeBuffer acquire(final long lengthBytes) {
        return lengthBytes <= ON_HEAP_BYTES_MAX ? new UnsafeBuffer(ByteBuffer.allocate(capacityFor(lengthBytes))) : acquireOffHeap(lengthBytes);
    }

    private static int capacityFor(final long lengthBytes) {
        if (lengthBytes > 1 << 30) {
            throw new IllegalArgumentException("a simulated file is at most 1 GiB long, not " + lengthBytes);
        }
        return BitUtil.findNextPositivePowerOfTwo(Math.max(PAGE, (int)lengthBytes));
    }

    /** Works like {@link #acquire}, for a buffer that needs a fixed address. */
    UnsafeBuffer acquireOffHeap(final long lengthBytes) {
        final int capacity = capacityFor(lengthBytes);
        final ByteBuffer reused = free.get(Integer.numberOfTrailingZeros(capacity)).pollFirst();
        final UnsafeBuffer buffer = new UnsafeBuffer(reused == null ? BufferUtil.allocateDirectAligned(capacity, PAGE) : reused);
        if (reused != null) {
            buffer.setMemory(0, capacity, (byte)0);
        }
        return buffer;
    }

    void release(final UnsafeBuffer buffer) {
        final ArrayDeque<ByteBuffer> queue = free.get(Integer.numberOfTrailingZeros(buffer.capacity()));
        if (buffer.byteBuffer().isDirect() && queue.size() < FREE_PER_CAPACITY_MAX) {
            queue.addFirst(buffer.byteBuffer());
        }
    }
}

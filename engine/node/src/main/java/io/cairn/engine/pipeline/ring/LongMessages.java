package io.cairn.engine.pipeline.ring;

import io.cairn.fsm.Limits;
import io.cairn.wal.io.system.NativeMemory;
import org.agrona.BitUtil;
import org.agrona.concurrent.UnsafeBuffer;

import java.lang.ref.Reference;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedDeque;

/**
 * Holds the messages that are too long for their ring, each in native memory of its own. The ring carries only a message's id, which keeps the
 * order. A ring therefore need not be sized for the longest message, and nothing is allocated until one is sent. Thread-safe.
 */
public final class LongMessages {
    /**
     * The freed buffers that the garbage collector has not taken yet. Until then they keep their address space and page tables, so a program that
     * makes little garbage must reuse them.
     */
    private static final Deque<Reference<ByteBuffer>> FREED = new ConcurrentLinkedDeque<>();
    /** Lets a buffer serve messages of about the same length. */
    private static final int CAPACITY_STEP = 1 << 20;

    private final Map<Long, UnsafeBuffer> messages = new HashMap<>();
    private long lastId;
    private long heldBytes;

    /** Returns a buffer of exactly this length, or null if the process has no memory for it. */
    public static UnsafeBuffer tryAllocate(final int length) {
        try {
            for (Reference<ByteBuffer> freed = FREED.poll(); freed != null; freed = FREED.poll()) {
                final ByteBuffer memory = freed.get();
                if (memory != null && memory.capacity() >= length) {
                    return new UnsafeBuffer(memory, 0, length);
                }
            }
            return new UnsafeBuffer(NativeMemory.allocate(BitUtil.align(length, CAPACITY_STEP)), 0, length);
        } catch (final OutOfMemoryError ex) {
            return null;
        }
    }

    /** Frees the physical memory of a buffer from {@link #tryAllocate}. Call it once, after the last use. */
    public static void free(final UnsafeBuffer message) {
        RingMemory.release(message);
        try {
            FREED.push(new WeakReference<>(message.byteBuffer()));
        } catch (final OutOfMemoryError ignore) {
            // A full heap is collected soon.
        }
    }

    /** Returns false while the sender must wait for the receiver. One message is always admitted. */
    public synchronized boolean admits(final int length) {
        return heldBytes == 0 || heldBytes + length <= Limits.COMMIT_BYTES_MAX;
    }

    /** Takes over a buffer from {@link #tryAllocate}, and returns its id. */
    public synchronized long add(final UnsafeBuffer message) {
        messages.put(++lastId, message);
        heldBytes += message.capacity();
        return lastId;
    }

    public synchronized UnsafeBuffer get(final long id) {
        return messages.get(id);
    }

    /** Forgets a message and frees its memory. */
    public void remove(final long id) {
        final UnsafeBuffer message;
        synchronized (this) {
            message = messages.remove(id);
            heldBytes -= message.capacity();
        }
        free(message);
    }

    /** Frees the memory of the messages that nobody has read, when that of their ring is freed. */
    public synchronized void release() {
        for (final UnsafeBuffer message : messages.values()) {
            RingMemory.release(message);
        }
    }
}

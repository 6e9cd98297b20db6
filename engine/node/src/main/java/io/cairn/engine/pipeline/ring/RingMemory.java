package io.cairn.engine.pipeline.ring;

import io.cairn.engine.client.EngineException;
import io.cairn.wal.io.system.NativeMemory;
import org.agrona.BufferUtil;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Allocates rings and other large off-heap buffers from {@link NativeMemory}. Released memory stays addressable while its buffer is reachable, so an
 * agent can safely reply to a client that has just disconnected.
 */
public final class RingMemory {
    private static final int ALIGNMENT = 128;

    private RingMemory() {
    }

    /**
     * Allocates {@code length} zeroed bytes, aligned to two cache lines.
     *
     * @param setting the configuration key that sets the length, for the error message.
     * @throws EngineException if the process cannot allocate that much.
     */
    public static UnsafeBuffer allocate(final int length, final String setting) {
        return allocate(length, setting, true);
    }

    /**
     * Like {@link #allocate(int, String)}.
     *
     * @param isSetByUser false if the length only allows for the longest record, so that {@link RingRewind little of it} is normally touched.
     */
    public static UnsafeBuffer allocate(final int length, final String setting, final boolean isSetByUser) {
        try {
            // A ring that is meant to be filled and is larger than the heap is checked against the direct-memory limit.
            final boolean isChecked = isSetByUser && length > Runtime.getRuntime().maxMemory();
            return new UnsafeBuffer(isChecked ? BufferUtil.allocateDirectAligned(length, ALIGNMENT) : NativeMemory.allocate(length));
        } catch (final OutOfMemoryError ex) {
            throw new EngineException(
                setting + " asks for " + (length + (1 << 20) - 1 >> 20) + " MiB, more than this process can allocate (" +
                    ex.getMessage() + "): make it smaller, or allow the process more with -XX:MaxDirectMemorySize (it is as large as -Xmx otherwise)",
                ex);
        }
    }

    /** Frees the physical memory of a buffer from {@link #allocate} at once. A late reader sees zeros. Any thread may call this. */
    public static void release(final DirectBuffer memory) {
        NativeMemory.release(memory.byteBuffer());
    }
}

package io.cairn.wal.io;

import org.agrona.BitUtil;
import org.agrona.BufferUtil;

import java.lang.ref.Cleaner;
import java.lang.ref.Reference;
import java.nio.ByteBuffer;

/**
 * Large off-heap buffers in anonymous mappings. They do not count against {@code -XX:MaxDirectMemorySize} and take physical memory only where they
 * are written. {@link #release} returns that memory at once, while the addresses stay valid as long as the buffer or a view of it is reachable: a
 * thread that still uses a released buffer reads zeros and cannot crash the process.
 * <p>
 * Without native code these are ordinary direct buffers, which the garbage collector frees. Any thread.
 */
public final class NativeMemory {
    /** Its thread refers to no class loader, and ends when this class is unloaded. */
    private static final Cleaner CLEANER = Cleaner.create();
    /** A shorter buffer costs less from the C heap than its system calls would. */
    private static final int MAPPED_LENGTH_MIN = 64 << 10;
    private static final int ALIGNMENT = 128;
    /** Larger huge pages would waste too much memory on a buffer. */
    private static final int HUGE_PAGE_BYTES_MAX = 2 << 20;

    private NativeMemory() {
    }

    /**
     * Allocates a zeroed direct buffer.
     *
     * @param length in bytes.
     * @return aligned to two cache lines at least.
     * @throws OutOfMemoryError when the process cannot have that much.
     */
    public static ByteBuffer allocate(final int length) {
        if (length >= MAPPED_LENGTH_MIN && PosixMemory.isAvailable()) {
            final long address = PosixMemory.mapAnonymous(length);
            if (address != 0) {
                final ByteBuffer buffer = PosixMemory.wrap(address, length);
                whenUnreachable(buffer, () -> PosixMemory.unmap(address, length));
                return buffer;
            }
            Fallbacks.report(
                "anonymous-memory",
                "mmap refused " + length + " bytes, so buffers come from direct memory, which -XX:MaxDirectMemorySize bounds;" +
                    " check ulimit -v and vm.max_map_count");
        }
        return BufferUtil.allocateDirectAligned(length, ALIGNMENT);
    }

    /**
     * Allocates a buffer for reads and writes that bypass the system's page cache, in huge pages where the system has them. A transfer then takes
     * one segment of a request instead of one for each page.
     *
     * @param length in bytes.
     * @return a zeroed direct buffer of at least that capacity.
     * @throws OutOfMemoryError when the process cannot have that much.
     */
    public static ByteBuffer allocateForDirectIo(final int length) {
        final long hugeBytes = SystemPages.CURRENT.hugeSizeBytes();
        if (!PosixMemory.isAvailable() || hugeBytes > HUGE_PAGE_BYTES_MAX) {
            return allocate(length);
        }
        final int capacity = BitUtil.align(length, (int)hugeBytes);
        final ByteBuffer whole = allocate(capacity + (int)hugeBytes);
        final ByteBuffer aligned = whole.slice((int)(-BufferUtil.address(whole) & hugeBytes - 1), capacity);
        // Small pages work too, so a refusal is not reported.
        PosixMemory.advise(BufferUtil.address(aligned), capacity, Advice.HUGE_PAGE);
        return aligned;
    }

    /**
     * Returns the physical memory of a buffer whose content is no longer needed. The pages that lie entirely inside it read as zeros afterwards.
     *
     * @param buffer from {@link #allocate}, or null.
     */
    public static void release(final ByteBuffer buffer) {
        release(buffer, SystemPages.CURRENT);
    }

    static void release(final ByteBuffer buffer, final SystemPages pages) {
        if (buffer == null || buffer.capacity() < MAPPED_LENGTH_MIN || !PosixMemory.isAvailable()) {
            return;
        }
        final long address = BufferUtil.address(buffer);
        final long length = pages.innerLength(address, buffer.capacity());
        if (length > 0 && !PosixMemory.advise(pages.alignUp(address), length, Advice.DONT_NEED)) {
            Fallbacks.report(
                "memory-release",
                "madvise(MADV_DONTNEED) was refused, so closed buffers keep their memory until a garbage collection;" +
                    " do not lock the memory of this process");
        }
        Reference.reachabilityFence(buffer);
    }

    /**
     * Runs an action after an object has become unreachable.
     *
     * @param owner  of some addresses.
     * @param action that unmaps them; it must not refer to the owner.
     */
    public static void whenUnreachable(final Object owner, final Runnable action) {
        CLEANER.register(owner, action);
    }
}

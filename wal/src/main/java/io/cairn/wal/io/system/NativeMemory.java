package io.cairn.wal.io.system;

import io.cairn.threads.TransientCleaner;
import io.cairn.wal.io.Advice;
import io.cairn.wal.platform.OperatingSystem;
import org.agrona.BitUtil;
import org.agrona.BufferUtil;

import java.io.IOException;
import java.lang.ref.Cleaner;
import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

/**
 * Allocates large off-heap buffers as anonymous mappings. They do not count against {@code -XX:MaxDirectMemorySize}, and use physical memory only for
 * the pages that are written. {@link #release} frees that memory at once, but the addresses stay valid while the buffer or a view of it is reachable.
 * A thread that still uses a released buffer therefore reads zeros and cannot crash the process.
 *
 * <p>Without native code these are ordinary direct or mapped buffers, which the garbage collector frees. Thread-safe.
 */
public final class NativeMemory {
    /** Shorter buffers come from the C heap, which is cheaper than the system calls for a mapping. */
    private static final int MAPPED_LENGTH_MIN = 64 << 10;
    /** On macOS, a buffer of this length takes longer to zero than to map. */
    private static final int LAZY_LENGTH_MIN = 4 << 20;
    private static final int ALIGNMENT = 128;
    /** Buffers use huge pages only up to this page size, because larger ones would waste too much memory. */
    private static final int HUGE_PAGE_BYTES_MAX = 2 << 20;

    private static final TransientCleaner CLEANER = new TransientCleaner(Cleaner::create);

    private NativeMemory() {
    }

    /**
     * Allocates a zeroed direct buffer of {@code length} bytes, aligned to at least two cache lines.
     *
     * @throws OutOfMemoryError if the memory is not available.
     */
    public static ByteBuffer allocate(final int length) {
        if (length >= MAPPED_LENGTH_MIN && PosixMemory.isAvailable()) {
            final long address = PosixMemory.mapAnonymous(length);
            if (address != 0) {
                return wrapMapping(address, length);
            }
            Fallbacks.report(
                "anonymous-memory",
                "mmap refused " + length + " bytes, so buffers come from direct memory, which -XX:MaxDirectMemorySize bounds;" +
                    " check ulimit -v and vm.max_map_count");
        }
        final ByteBuffer lazy = length >= LAZY_LENGTH_MIN && OperatingSystem.CURRENT == OperatingSystem.MACOS ? mapSparseFile(length) : null;
        return lazy != null ? lazy : BufferUtil.allocateDirectAligned(length, ALIGNMENT);
    }

    private static ByteBuffer wrapMapping(final long address, final int length) {
        try {
            final ByteBuffer buffer = PosixMemory.wrap(address, length);
            CLEANER.register(buffer, () -> PosixMemory.unmap(address, length));
            return buffer;
        } catch (final OutOfMemoryError ex) {
            PosixMemory.unmap(address, length);
            throw ex;
        }
    }

    /**
     * Maps an empty, deleted file copy-on-write, or returns null if that fails. Nothing is ever written to the file. Unlike a direct buffer, the
     * mapping need not be zeroed, and takes memory only where it is used.
     */
    private static ByteBuffer mapSparseFile(final int length) {
        try {
            final Path path = Files.createTempFile("cairn-memory-", null);
            try (FileChannel file = FileChannel.open(path, READ, WRITE, DELETE_ON_CLOSE)) {
                return file.map(FileChannel.MapMode.PRIVATE, 0, length);
            }
        } catch (final IOException refused) {
            return null;
        }
    }

    /**
     * Allocates a zeroed buffer of at least {@code length} bytes for direct I/O, in huge pages if the system has them. A transfer then needs one
     * scatter-gather segment instead of one per 4 KiB page.
     *
     * @throws OutOfMemoryError if the memory is not available.
     */
    public static ByteBuffer allocateForDirectIo(final int length) {
        final long hugeBytes = SystemPages.CURRENT.hugeSizeBytes();
        if (!PosixMemory.isAvailable() || hugeBytes > HUGE_PAGE_BYTES_MAX) {
            return allocate(length);
        }
        final int capacity = BitUtil.align(length, (int)hugeBytes);
        final ByteBuffer whole = allocate(capacity + (int)hugeBytes);
        final ByteBuffer aligned = whole.slice((int)(-BufferUtil.address(whole) & hugeBytes - 1), capacity);
        // Small pages work too, so a failure is not reported.
        PosixMemory.advise(BufferUtil.address(aligned), capacity, Advice.HUGE_PAGE);
        return aligned;
    }

    /**
     * Frees the physical memory of a buffer whose contents are no longer needed. The pages that lie entirely inside it then read as zeros.
     *
     * @param buffer a buffer from {@link #allocate}, or null.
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

    /** Returns true if the C library of 64-bit Linux can be called. */
    public static boolean hasNativeCode() {
        return PosixMemory.POSIX != null;
    }

    /** Runs an action, such as unmapping memory, after {@code owner} has become unreachable. The action must not refer to the owner. */
    public static void whenUnreachable(final Object owner, final Runnable action) {
        CLEANER.register(owner, action);
    }
}

package io.cairn.wal.io;

import com.kenai.jffi.MemoryIO;
import io.cairn.wal.platform.OperatingSystem;

import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * The system calls that the JDK does not offer. They do nothing on other systems than Linux, and where native code cannot load (a temporary directory
 * mounted noexec, say); {@link #isAvailable()} tells, and {@link Fallbacks} records the latter. Any thread.
 */
public final class PosixMemory {
    /** Error numbers of Linux: the device failed, it is full, the quota is used up. */
    static final int EIO = 5;
    static final int ENOSPC = 28;
    static final int EDQUOT = 122;

    private static final int O_RDONLY = 0;
    private static final int O_RDWR = 2;
    private static final int O_CLOEXEC = 0x80000;
    private static final int PROT_READ = 1;
    private static final int PROT_READ_WRITE = 3;
    private static final int MAP_FIXED_NORESERVE = 0x4010;
    private static final int MAP_PRIVATE_ANONYMOUS = 0x22;
    private static final int MAP_PRIVATE_NORESERVE = 0x4002;
    private static final int FADV_DONTNEED = 4;
    private static final int MADV_NORMAL = 0;
    private static final int MADV_RANDOM = 1;
    private static final int MADV_SEQUENTIAL = 2;
    private static final int MADV_WILLNEED = 3;
    private static final int MADV_DONTNEED = 4;
    private static final int MADV_HUGEPAGE = 14;
    private static final int MADV_NOHUGEPAGE = 15;
    private static final int MADV_POPULATE_WRITE = 23;
    private static final CLibrary POSIX = OperatingSystem.CURRENT.hasLinuxInterfaces() ? load() : null;

    private PosixMemory() {
    }

    private static CLibrary load() {
        // An interrupt closes the channel through which the library is unpacked, and the process would run without native code for good.
        final boolean isInterrupted = Thread.interrupted();
        try {
            return new CLibrary();
        } catch (final RuntimeException | LinkageError failure) {
            return unavailable();
        } finally {
            if (isInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private static CLibrary unavailable() {
        Fallbacks.report(
            Fallbacks.NATIVE_CODE,
            "native code could not be loaded from " + System.getProperty("java.io.tmpdir") + ", so rings and buffers use direct memory," +
                " which -XX:MaxDirectMemorySize bounds (by default -Xmx), the cache never shrinks, and fallocate, madvise and huge pages are off;" +
                " set -Djava.io.tmpdir to a writable directory that is not mounted noexec");
        return null;
    }

    /** Whether native code is loaded. */
    public static boolean isAvailable() {
        return POSIX != null;
    }

    /**
     * What the system says of an error number, in the language of this process.
     *
     * @return the text, as exceptions of the JDK carry it.
     */
    static String text(final int error) {
        if (POSIX != null) {
            return POSIX.strerror(error);
        }
        return switch (error) {
            case EIO -> "Input/output error";
            case ENOSPC -> "No space left on device";
            case EDQUOT -> "Disk quota exceeded";
            default -> "error number " + error;
        };
    }

    /**
     * Allocates blocks and extends the file.
     *
     * @return false when it could not be done.
     */
    static boolean allocate(final Path path, final long lengthBytes) {
        if (POSIX == null) {
            return false;
        }
        final int fd = POSIX.open(path, O_RDWR);
        if (fd < 0) {
            return false;
        }
        try {
            return POSIX.fallocate(fd, lengthBytes) == 0;
        } finally {
            POSIX.close(fd);
        }
    }

    static void evict(final Path path, final long position, final long length) {
        final int fd = POSIX == null || length <= 0 ? -1 : POSIX.open(path, O_RDONLY | O_CLOEXEC);
        if (fd >= 0) {
            POSIX.fadvise(fd, position, length, FADV_DONTNEED);
            POSIX.close(fd);
        }
    }

    /**
     * Maps a file so that what is stored stays in this process.
     *
     * @return the address, or 0 where it cannot be done.
     */
    static long mapPrivate(final Path path, final long lengthBytes) {
        final int fd = POSIX == null || lengthBytes == 0 ? -1 : POSIX.open(path, O_RDONLY);
        if (fd < 0) {
            return 0;
        }
        try {
            return Math.max(0, POSIX.mmap(0, lengthBytes, PROT_READ_WRITE, MAP_PRIVATE_NORESERVE, fd));
        } finally {
            POSIX.close(fd);
        }
    }

    /**
     * Maps zeroed memory that is private to this process.
     *
     * @return the address, or 0 where it cannot be done.
     */
    public static long mapAnonymous(final long lengthBytes) {
        return POSIX == null ? 0 : Math.max(0, POSIX.mmap(0, lengthBytes, PROT_READ_WRITE, MAP_PRIVATE_ANONYMOUS, -1));
    }

    /** A direct buffer over mapped memory, which it does not own. */
    static ByteBuffer wrap(final long address, final int lengthBytes) {
        return MemoryIO.getInstance().newDirectByteBuffer(address, lengthBytes);
    }

    /**
     * Frees the memory of a whole mapping and keeps its addresses, which read as zeros from then on. The change is atomic, so a thread that reads
     * while the engine closes finds empty pages, where unmapped ones would crash the process.
     *
     * @return false where it cannot be done: nothing has changed then.
     */
    public static boolean vacate(final long address, final long lengthBytes) {
        final long from = SystemPages.CURRENT.alignDown(address);
        final long length = SystemPages.CURRENT.outerLength(address, lengthBytes);
        return POSIX != null && from == POSIX.mmap(from, length, PROT_READ, MAP_PRIVATE_ANONYMOUS | MAP_FIXED_NORESERVE, -1);
    }

    /** Removes a mapping that this class made. */
    public static void unmap(final long address, final long lengthBytes) {
        POSIX.munmap(address, lengthBytes);
    }

    /** Has the kernel fault a page-aligned range in for writing, all at once; since Linux 5.14. */
    static boolean populate(final long address, final long lengthBytes) {
        return POSIX != null && POSIX.madvise(address, lengthBytes, MADV_POPULATE_WRITE) == 0;
    }

    /**
     * Advises the kernel about a page-aligned range.
     *
     * @return false where the advice was not taken.
     */
    public static boolean advise(final long address, final long lengthBytes, final Advice advice) {
        if (POSIX == null) {
            return false;
        }
        final int flag = switch (advice) {
            case NORMAL -> MADV_NORMAL;
            case RANDOM -> MADV_RANDOM;
            case SEQUENTIAL -> MADV_SEQUENTIAL;
            case WILL_NEED -> MADV_WILLNEED;
            case DONT_NEED -> MADV_DONTNEED;
            case HUGE_PAGE -> MADV_HUGEPAGE;
            case NO_HUGE_PAGE -> MADV_NOHUGEPAGE;
        };
        return POSIX.madvise(address, lengthBytes, flag) == 0;
    }
}

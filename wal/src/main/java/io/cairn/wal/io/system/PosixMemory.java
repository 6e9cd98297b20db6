package io.cairn.wal.io.system;

import com.kenai.jffi.MemoryIO;
import io.cairn.wal.io.Advice;
import io.cairn.wal.platform.OperatingSystem;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/**
 * System calls that the JDK does not offer. They do nothing on systems other than Linux, or if native code cannot be loaded, for example because the
 * temporary directory is mounted noexec. {@link #isAvailable()} returns false in both cases, and {@link Fallbacks} records the latter. Thread-safe.
 */
public final class PosixMemory {
    /** The Linux errno values for an I/O error, a lack of file descriptors, a full disk and an exceeded quota. */
    public static final int EIO = 5;
    public static final int ENFILE = 23;
    public static final int EMFILE = 24;
    public static final int ENOSPC = 28;
    public static final int EDQUOT = 122;

    /** jffi loads this class by name, so tools that minimize a jar remove it. */
    private static final String STUB_LOADER = "com.kenai.jffi.internal.StubLoader";
    private static final String JFFI_DIRECTORY = "jffi.extract.dir";
    private static final int EFAULT = 14;
    private static final int EHWPOISON = 133;
    private static final int O_RDONLY = 0;
    private static final int O_RDWR = 2;
    private static final int O_CLOEXEC = 0x80000;
    private static final int PROT_READ = 1;
    private static final int PROT_READ_WRITE = 3;
    private static final int MAP_FIXED_NORESERVE = 0x4010;
    private static final int MAP_PRIVATE_ANONYMOUS = 0x22;
    private static final int MAP_PRIVATE_NORESERVE = 0x4002;
    private static final int FADV_RANDOM = 1;
    private static final int FADV_DONTNEED = 4;
    private static final int MADV_NORMAL = 0;
    private static final int MADV_RANDOM = 1;
    private static final int MADV_SEQUENTIAL = 2;
    private static final int MADV_WILLNEED = 3;
    private static final int MADV_DONTNEED = 4;
    private static final int MADV_HUGEPAGE = 14;
    private static final int MADV_NOHUGEPAGE = 15;
    private static final int MADV_POPULATE_READ = 22;
    private static final int MADV_POPULATE_WRITE = 23;
    /** Null if native code is unavailable. */
    public static final CLibrary POSIX = OperatingSystem.CURRENT.hasLinuxInterfaces() ? load() : null;

    private PosixMemory() {
    }

    private static CLibrary load() {
        try {
            return new CLibrary();
        } catch (final RuntimeException | LinkageError failure) {
            return reportUnavailable(failure);
        } finally {
            UnpackedLibraries.delete("jffi", System.getProperty(JFFI_DIRECTORY, System.getProperty("java.io.tmpdir")));
        }
    }

    private static CLibrary reportUnavailable(final Throwable failure) {
        final boolean isRemoved = isMissing(STUB_LOADER);
        final String advice = isRemoved ? "; keep all classes of jffi in a minimized jar (docs/examples/shaded)" :
            Fallbacks.unpackAdvice(System.getProperty(JFFI_DIRECTORY) == null ? "java.io.tmpdir" : JFFI_DIRECTORY);
        final String cause = isRemoved ? " without the class " + STUB_LOADER : advice.isEmpty() ? " (" + rootCause(failure) + ")" : "";
        Fallbacks.report(
            Fallbacks.NATIVE_CODE,
            "native code could not be loaded" + cause + ", so rings and buffers use direct memory, which -XX:MaxDirectMemorySize bounds" +
                " (by default -Xmx), the cache never shrinks, and fallocate, madvise and huge pages are off" + advice);
        return null;
    }

    /** jffi puts whole stack traces into its messages, so only the first line is returned. */
    private static String rootCause(final Throwable failure) {
        return failure.getCause() == null ? failure.toString().lines().findFirst().orElse("") : rootCause(failure.getCause());
    }

    private static boolean isMissing(final String className) {
        try {
            Class.forName(className, false, PosixMemory.class.getClassLoader());
            return false;
        } catch (final ClassNotFoundException ex) {
            return true;
        }
    }

    /** Returns true if native code is loaded, so that the system calls of this class work. */
    public static boolean isAvailable() {
        return POSIX != null;
    }

    /** Returns the system's text for an errno value in this process's locale, as it appears in the JDK's exceptions. */
    public static String errorText(final int error) {
        if (POSIX != null) {
            return POSIX.strerror(error);
        }
        return switch (error) {
            case EIO -> "Input/output error";
            case ENFILE, EMFILE -> "Too many open files";
            case ENOSPC -> "No space left on device";
            case EDQUOT -> "Disk quota exceeded";
            default -> "error number " + error;
        };
    }

    /** Allocates a file's blocks with {@code fallocate}, extending the file if necessary. Returns false if that fails or is unavailable. */
    public static boolean allocate(final Path path, final long lengthBytes) {
        if (POSIX == null) {
            return false;
        }
        final int fd = POSIX.open(path, O_RDWR);
        if (fd < 0) {
            return false;
        }
        try {
            return POSIX.fallocate(fd, lengthBytes) == 0 && !List.of(ENOSPC, EDQUOT).contains(POSIX.unshare(fd, lengthBytes));
        } finally {
            POSIX.close(fd);
        }
    }

    public static void evict(final Path path, final long position, final long length) {
        final int fd = POSIX == null || length <= 0 ? -1 : POSIX.open(path, O_RDONLY | O_CLOEXEC);
        if (fd >= 0) {
            POSIX.fadvise(fd, position, length, FADV_DONTNEED);
            POSIX.close(fd);
        }
    }

    /** Ends read-ahead for a descriptor, which is what makes large folios, and drops the clean, unmapped folios that overlap a range. */
    public static void dropFolios(final int fd, final long position, final int length) {
        if (POSIX != null && fd >= 0) {
            // The kernel keeps a folio that lies only partly in the range. None is larger than a huge page.
            final long folioMax = SystemPages.CURRENT.hugeSizeBytes();
            final long from = position & -folioMax;
            POSIX.fadvise(fd, 0, 0, FADV_RANDOM);
            POSIX.fadvise(fd, from, (position + length + folioMax - 1 & -folioMax) - from, FADV_DONTNEED);
        }
    }

    /** Maps a file copy-on-write, so that stores never reach the file. Returns the address, or 0 if that fails or is unavailable. */
    public static long mapPrivate(final Path path, final long lengthBytes) {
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

    /** Maps zeroed memory that is private to this process. Returns the address, or 0 if that fails or is unavailable. */
    public static long mapAnonymous(final long lengthBytes) {
        return POSIX == null ? 0 : Math.max(0, POSIX.mmap(0, lengthBytes, PROT_READ_WRITE, MAP_PRIVATE_ANONYMOUS, -1));
    }

    /** Wraps mapped memory in a direct buffer. The buffer does not own the memory and never unmaps it. */
    static ByteBuffer wrap(final long address, final int lengthBytes) {
        return MemoryIO.getInstance().newDirectByteBuffer(address, lengthBytes);
    }

    /**
     * Atomically replaces an entire mapping with read-only zero pages, which frees its memory but keeps its addresses valid. A thread that reads
     * while the engine closes then sees zeros, whereas unmapped pages would crash the process.
     *
     * @return false if that fails or is unavailable, in which case nothing has changed.
     */
    public static boolean vacate(final long address, final long lengthBytes) {
        final long from = SystemPages.CURRENT.alignDown(address);
        final long length = SystemPages.CURRENT.outerLength(address, lengthBytes);
        return POSIX != null && from == POSIX.mmap(from, length, PROT_READ, MAP_PRIVATE_ANONYMOUS | MAP_FIXED_NORESERVE, -1);
    }

    /** Unmaps a mapping that this class created. */
    public static void unmap(final long address, final long lengthBytes) {
        POSIX.munmap(address, lengthBytes);
    }

    /** Faults in a page-aligned range for writing with one {@code madvise} call. Returns false on failure, as on kernels before Linux 5.14. */
    public static boolean populate(final long address, final long lengthBytes) {
        return POSIX != null && POSIX.madvise(address, lengthBytes, MADV_POPULATE_WRITE) == 0;
    }

    /**
     * Faults in a page-aligned range for reading. Returns false only for the two errors by which madvise(2) says that an access would raise SIGBUS.
     * Any other, from a kernel or sandbox without this advice or from a lack of memory, says nothing about the file.
     */
    public static boolean tryLoad(final long address, final long lengthBytes) {
        final int error = POSIX == null ? 0 : POSIX.madvise(address, lengthBytes, MADV_POPULATE_READ);
        return error != EFAULT && error != EHWPOISON;
    }

    /** Calls {@code madvise} on a page-aligned range. Returns false if the call fails or is unavailable. */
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
